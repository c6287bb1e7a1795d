#include "sim/member.h"

#include <algorithm>
#include <variant>

#include "core/base/assert.h"
#include "core/peer/bootstrap_check.h"
#include "core/peer/seen_peers.h"
#include "io/work_list.h"
#include "sim/exemptions.h"
#include "sim/features.h"
#include "sim/oracles/progress.h"
#include "sim/recovery_watch.h"
#include "sim/report/words.h"
#include "storage/sqlite/page.h"
#include "storage/sqlite/volume_format.h"

namespace sim::inline lockstep_internal {

namespace {

using io::sim::CrashKind;
using io::sim::Node;
using io::sim::VirtualTime;

// Longer than any pause.
constexpr base::Duration kStuckAfter = std::chrono::seconds(3);
// How long a crash waits for its moment, and how far into the moment it strikes.
constexpr base::Duration kCrashPatience = std::chrono::seconds(3);
constexpr base::Duration kSyncingOffset = std::chrono::microseconds(600);
constexpr base::Duration kStoringOffset = std::chrono::microseconds(1500);
constexpr base::Duration kRecoveringOffset = std::chrono::milliseconds(3);
constexpr base::Duration kChangingOffset = std::chrono::milliseconds(2);
constexpr base::Duration kRestartAfterFailure = std::chrono::milliseconds(300);
// For so long a process may take to end that was asked to; then it is killed, as supervisors do.
constexpr base::Duration kStopPatience = std::chrono::seconds(20);
// Of those who crash at one instant some are back before others.
constexpr base::Duration kBackLater = std::chrono::milliseconds(700);
// A disk that never answers: longer than any run.
constexpr base::Duration kForever = std::chrono::hours(10);

// Which place in its log an event is about; the beginning: about none.
base::LogIndex index_of(const io::Event& event) {
  if (const auto* appended = std::get_if<io::Appended>(&event)) return appended->id.index;
  if (const auto* committed = std::get_if<io::Committed>(&event)) return committed->id.index;
  if (const auto* applied = std::get_if<io::Applied>(&event)) return applied->id.index;
  if (const auto* recovered = std::get_if<io::Recovered>(&event)) return recovered->last.index;
  if (const auto* replaced = std::get_if<io::LogReplaced>(&event)) return replaced->last.index;
  if (const auto* installed = std::get_if<io::Installed>(&event)) return installed->last.index;
  return {};
}

bool has_store_job(const std::vector<std::string>& jobs) { return std::find(jobs.begin(), jobs.end(), "store") != jobs.end(); }

}  // namespace

Member::Member(Course& course, std::uint32_t number) : course_(course), number_(number), node_(course.sim.add_node(member_name(number))) {
  node_.disk_faults() = course_.faults.disk;
  node_.faults() = course_.faults.node;
  node_.faults().turn_cost = course_.plan.turn_cost;
  node_.observation().listener = this;
}

// --- its process ------------------------------------------------------------------------------------

void Member::start() {
  if (const std::vector<io::sim::StoredFile> files = course_.tenant.initial_files(number_); !files.empty()) node_.fill_disk(files);
  is_in_use_ = true;
  has_run_ = true;
  node_.run(*this);
}

// The oracles know members by their machines, so the machine of a member that has stopped for good gets no successor.
void Member::start_anew() {
  if (ailment_ == Ailment::down || (gone_ && course_.findings.exempt(Exemption::damaged_member_stops))) return;
  if (has_run_ && node_.is_up()) end_process();
  is_removed_ = has_served_ = false;
  failed_.reset();
  waiting_crash_ = nullptr;
  course_.oracles.on_wipe(name());
  tell(StoryKind::wiped);
  if (course_.is_calm) calm_since_ = course_.sim.now();
  if (!has_run_) return start();
  is_in_use_ = true;
  node_.wipe_disk();
  course_.tenant.on_disk_wiped(number_);
  node_.restart();
}

void Member::start_again() {
  if (!is_in_use_ || !node_.is_up() || is_removed_ || is_stopping_ || failed_) return;
  end_process();
  node_.restart();
  if (course_.is_calm) calm_since_ = course_.sim.now();
}

std::unique_ptr<io::sim::Program> Member::start(Node& node) {
  is_ready_ = false;
  is_syncing_ = false;
  is_stopping_ = has_ended_ = needs_restart_ = false;
  if (std::exchange(dies_at_, std::nullopt)) failed_.reset();
  if (course_.is_inspecting) return course_.tenant.start_inspection(node, number_, *this, course_.findings);
  if (!gone_) course_.oracles.on_start(name());
  tell(StoryKind::started, std::to_string(node.incarnation()));
  return course_.tenant.start_member(node, number_, *this);
}

void Member::on_event(std::string_view node, VirtualTime, const io::Event& event) {
  if (gone_) {
    if (!std::holds_alternative<io::Recovered>(event)) return;
    course_.findings.safety(Ledger::kName, "member " + name() + " started with an empty disk under the identity of a member that lost its disk, so that member's votes and acknowledgements are forgotten",
                            Subject{{}, name(), {}});
    return;
  }
  if (const auto* const invalid = std::get_if<io::InvalidMessage>(&event)) {
    course_.findings.safety("process", "member " + name() + " " + std::string(invalid->why), Subject{{}, name(), {}});
  }
  if (const auto* const recovered = std::get_if<io::Recovered>(&event); recovered != nullptr && self_repair_of(course_.plan) > 1) {
    const base::MemberId before = course_.oracles.configurations().id_of(node);
    if (before != base::MemberId::none && before != recovered->self) {  // a new member, which has promised nothing
      course_.oracles.on_wipe(node);
      course_.oracles.on_start(node);
    }
  }
  if (std::holds_alternative<io::WroteEntries>(event)) is_syncing_ = true;
  if (std::holds_alternative<io::LogSynced>(event)) is_syncing_ = false;
  if (course_.recorder != nullptr) course_.recorder->on_event(number_, event);
  if (!course_.is_calm) course_.aimed.on_event(number_, event_name(event));
  course_.oracles.on_event(node, event);
  if (course_.recovery != nullptr) course_.recovery->on_event(number_, event);
  tell_group(event);
  if (!course_.findings.is_clean()) course_.findings.on_said_by(node, index_of(event));
}

void Member::on_repair(RepairEvent event, std::string_view step) {
  if (dies_at_) return;
  ++course_.repair_steps[std::string(step)];
  course_.findings.on_feature(Feature::repair);
  course_.oracles.calm().on_late_fault();
  if (course_.recovery != nullptr) course_.recovery->on_broken(number_);
  if (!course_.is_calm) course_.aimed.on_event(number_, "repair_" + std::string(step));
  if (event == RepairEvent::store_fenced) course_.oracles.fence().on_store_fenced(name());
  if (event != RepairEvent::store_given_up) return;
  is_ready_ = false;
  course_.oracles.fence().on_store_given_up(name());
  course_.oracles.ledger().on_store_given_up(name());
}

// A member that has asked during the faults may get permission only after them.
void Member::on_restart_permitted() {
  course_.oracles.calm().on_late_fault();
  if (course_.recovery != nullptr) course_.recovery->on_shutdown(number_);
}

void Member::on_ready() {
  if (dies_at_) return;
  if (!course_.is_inspecting) course_.oracles.fence().on_ready(name());
  is_ready_ = true;
  if (course_.recovery != nullptr) course_.recovery->on_ready(number_);
  // The engine knows neither the ID nor the files of a member that does not report its Raft events.
  const bool has_files = course_.oracles.configurations().id_of(name()) != base::MemberId::none;
  has_served_ = has_served_ || (has_files && !course_.is_inspecting);
  if (!course_.is_inspecting) tell(StoryKind::ready);
}

void Member::tell(StoryKind what, std::string text) {
  if (course_.recorder != nullptr) course_.recorder->on_process(number_, what, std::move(text));
}
// The group changes in a member's view with its log.
void Member::tell_group(const io::Event& event) {
  if (course_.recorder == nullptr) return;
  const auto* const appended = std::get_if<io::Appended>(&event);
  const bool is_change = appended != nullptr && appended->kind == base::EntryKind::configuration;
  if (!is_change && !std::holds_alternative<io::Recovered>(event) && !std::holds_alternative<io::LogReplaced>(event)) return;
  const Configurations& configurations = course_.oracles.configurations();
  const Configurations::Change* const newest = configurations.newest(name());
  if (newest != nullptr) tell(StoryKind::group, to_text(newest->configuration, configurations));
}
void Member::tell(const Action& action) {
  if (course_.recorder != nullptr) course_.recorder->on_action(action, machines_of(course_.plan));
}

// Others wait while one turn lasts, heartbeats too (io/budget.h).
void Member::look_at_turn() {
  const io::Budget& done = node_.host().last_turn();
  if (done.spent() <= io::kTurnMax || course_.is_inspecting) return;
  if (done.spent() - course_.tenant.bulk_work_in(done) <= io::kTurnMax) return;
  const base::Duration waited(static_cast<std::int64_t>(done.count(io::Work::page_fetched)) * price_of(io::Work::page_fetched));
  if (course_.tenant.has_long_handlers() && done.spent() - waited <= io::kTurnMax && course_.findings.exempt(Exemption::cold_pages_in_long_turn)) return;
  course_.findings.safety("turns", "member " + name() + " worked for " + seconds_text(done.spent()) + " in one turn: " + io::to_text(done),
                          Subject{{}, name(), {}});
}

void Member::crash_handler() {
  dies_at_ = node_.die();
  course_.oracles.on_entry_held(name());
  course_.oracles.calm().on_late_fault();
  const std::uint64_t incarnation = node_.incarnation();
  course_.sim.after(*dies_at_ - course_.sim.now(), [this, incarnation] {
    if (!node_.is_up() || node_.incarnation() != incarnation) return;
    tell(StoryKind::crashed, "a handler crashed");
    end_process();
    restart_after(course_.sim.decisions().between("restart-after-handler-crash", {number_, incarnation}, {}, kRestartAfterFailure));
  });
}

void Member::after_turn() {
  if (dies_at_) return node_.is_up() ? node_.host().pause_until(*dies_at_ + base::Duration(1)) : void();
  look_at_turn();
  if (gone_ && failed_) {
    is_turned_away_ = is_turned_away_ || failed_->code == base::Code::invalid;
    if (!course_.is_calm && !is_turned_away_) has_come_back_empty_ = false;  // a fault has stopped it
    failed_.reset();
    return end_process();
  }
  if (std::exchange(needs_restart_, false) && node_.is_up()) {
    has_ended_ = true;
    if (!is_stopping_) {
      end_process();
      return node_.restart();
    }
  }
  const bool is_ending = is_stopping_ && node_.is_up();
  if (is_ending && (has_ended_ || course_.sim.now() >= stops_until_)) return end_stop();
  if (is_removed_ && !is_ending) return is_asked_when_removed() ? begin_stop({}) : retire();
  if (failed_) return fail();
  if (waiting_crash_ == nullptr || is_striking_) return;
  const std::optional<base::Duration> offset = crash_offset(*waiting_crash_);
  if (!offset) return;
  is_striking_ = true;
  course_.sim.after(*offset, [this] { strike(); });
}

// It is not wanted any more, as it knows itself or somebody else does. Nobody starts it again.
void Member::retire() {
  is_removed_ = false;
  is_in_use_ = false;
  failed_.reset();
  waiting_crash_ = nullptr;
  tell(StoryKind::retired);
  if (has_run_ && node_.is_up()) end_process();
}

void Member::on_process_gone() {
  course_.oracles.on_crash(name());
  if (course_.recovery != nullptr) course_.recovery->on_down(number_);
}

void Member::end_process() {
  on_process_gone();
  static_cast<void>(node_.crash(CrashKind::process_kill, io::sim::AsFault::no));
  is_ready_ = false;
  is_stopping_ = has_ended_ = false;
}

// --- its end in good order ----------------------------------------------------------------------------

void Member::stop(base::Duration down) {
  if (!is_in_use_ || !node_.is_up() || is_stopping_ || is_removed_ || failed_ || gone_) return;
  begin_stop(down);
}

// As the daemon does by itself; or somebody was quicker.
bool Member::is_asked_when_removed() {
  return course_.sim.decisions().happens("removed-is-asked", {number_, node_.incarnation()}, course_.faults.stopped_per_million);
}

void Member::begin_stop(base::Duration down) {
  io::sim::Program* const program = node_.program();
  if (program == nullptr || !course_.tenant.stop_member(*program)) return is_removed_ ? retire() : crash(CrashKind::process_kill, down);
  if (course_.recovery != nullptr) course_.recovery->on_shutdown(number_);
  is_stopping_ = true;
  stopped_for_ = down;
  stops_until_ = course_.sim.now() + kStopPatience;
  is_hindered_ = !course_.is_calm || ailment_;
}

void Member::end_stop() {
  if (has_ended_) node_.host().count(io::sim::FaultKind::process_stop);
  if (!has_ended_ && is_hindered_) course_.findings.exempt(Exemption::hindered_shutdown);
  if (!has_ended_ && !is_hindered_) {
    course_.findings.report(VerdictKind::liveness, Progress::kName, "member " + name() + " was asked to shut down and did not, although no fault was active",
                            Subject{{}, name(), {}});
  }
  if (is_removed_) return retire();
  tell(StoryKind::crashed, has_ended_ ? "shut down on request" : "killed, because it did not shut down on request");
  end_process();
  restart_after(stopped_for_);
}

void Member::restart_after(base::Duration down) {
  const std::uint64_t incarnation = node_.incarnation();
  course_.sim.after(down, [this, incarnation] {
    if (node_.is_up() || !is_in_use_ || node_.incarnation() != incarnation || ailment_ == Ailment::down || gone_) return;
    node_.restart();
    if (course_.is_calm) calm_since_ = course_.sim.now();
  });
}

// A member that stopped itself: its process ends, somebody starts it again. Damage is its right only when something that it
// promised has no intact copy on its disk any more. A member that then finds out at its start, or after all faults have
// ended, refuses for good, and the others have to do without it. A full disk is never a reason: who would make room on it?
void Member::fail() {
  const base::Error error = *failed_;
  failed_.reset();
  tell(StoryKind::stopped, error.detail);
  if (course_.recovery != nullptr) course_.recovery->on_failed(number_, error);
  const Subject subject{{}, name(), {}};
  const bool is_of_damage = error.code == base::Code::damaged || (self_repair_of(course_.plan) > 1 && peer::is_already_bootstrapped(error));
  if (is_of_damage && !course_.oracles.ledger().is_whole(name()) && course_.findings.exempt(Exemption::damaged_member_stops)) {
    course_.oracles.calm().on_late_fault();
    if (!is_ready_ || course_.is_calm) return go(error.detail);
  } else if (error.code == base::Code::damaged || error.code == base::Code::invalid) {
    const std::string who = machines_of(course_.plan) == 1 ? "the member" : "member " + name();
    course_.findings.safety("recovery", who + " refuses to run, although no fault destroyed its durable data: " + error.detail, subject);
    return;
  } else if (error.code == base::Code::no_space && has_served_ && node_.disk_faults().is_full) {
    course_.findings.safety("recovery", "member " + name() + " stopped because its disk is full, so an operator cannot free space through it: " + error.detail, subject);
    return;
  }
  if (error.code == base::Code::no_space && node_.disk_faults().is_full) course_.findings.exempt(Exemption::first_start_on_full_disk);
  ++course_.failures;
  end_process();
  restart_after(kRestartAfterFailure);
}

void Member::go(const std::string& why) {
  gone_ = why;
  if (node_.is_up()) end_process();
  course_.oracles.ledger().on_gone(name());
  // Nobody else has another copy.
  if (machines_of(course_.plan) == 1) course_.findings.report(VerdictKind::refused, Ledger::kName, why, Subject{{}, name(), {}});
}

// --- faults -----------------------------------------------------------------------------------------

void Member::begin(const Action& action) {
  if (!is_in_use_) return;
  if (course_.recovery != nullptr) course_.recovery->on_action(action);
  const auto later = [this](base::Duration lasting, auto&& end) {
    course_.sim.after(lasting, [this, end] {
      if (!course_.is_calm) end();
    });
  };
  switch (action.kind) {
    case ActionKind::power_loss:
    case ActionKind::process_kill: return begin_crash(action);
    case ActionKind::pause:
      if (!node_.is_up()) return;
      tell(action);
      return action.is_suspension ? node_.suspend(action.lasting) : node_.pause(action.lasting);
    case ActionKind::process_stop: {
      tell(action);
      stop(action.lasting);
      base::Duration after{};
      for (const std::uint32_t other : action.others) {
        after += action.delay;
        later(after, [one = course_.members[other], down = action.lasting] { one->stop(down); });
      }
      return;
    }
    case ActionKind::disk_full:
      tell(action);
      node_.disk_faults().is_full = true;
      return later(action.lasting, [this] { node_.disk_faults().is_full = false; });
    case ActionKind::no_descriptors: tell(action); node_.faults().no_descriptors_until = course_.sim.now() + action.lasting; return;
    case ActionKind::disk_hang:
      tell(action);
      node_.disk_faults().slow_per_million = 1'000'000;
      return later(action.lasting, [this] { node_.disk_faults().slow_per_million = course_.faults.disk.slow_per_million; });
    case ActionKind::wall_jump: tell(action); return node_.jump_wall_clock(action.is_back ? -action.lasting : action.lasting);
    case ActionKind::clock_drift:
      tell(action);
      node_.set_drift(action.ppm);
      return later(action.lasting, [this] { node_.set_drift(0); });
    case ActionKind::bit_rot:
    case ActionKind::misdirected_write: return spoil(action);
    case ActionKind::lost_disk: return lose_disk(action);
    case ActionKind::cut_link:
    case ActionKind::partition:
    case ActionKind::slow_links:
    case ActionKind::reset_links:
    case ActionKind::one_way_dial:
    case ActionKind::cut_leader: break;
  }
  ASSERT(false && "an action on links");
}

// Of the newest segment or store.
std::string Member::file_of(Part part) const {
  Ledger& ledger = course_.oracles.ledger();
  switch (part) {
    case Part::store_wal: return course_.tenant.store_wal_file(ledger.generation(name()));
    case Part::store: {
      const std::vector<std::string> files = course_.tenant.store_files(ledger.generation(name()));
      return files.empty() ? std::string() : files.front();
    }
    case Part::log: {
      const std::vector<Ledger::LogFile> files = ledger.log_files(name());
      return files.empty() ? std::string() : files.back().path;
    }
  }
  ASSERT(false && "a part outside the enumeration");
  return {};
}

// If the store has volumes, half of its faults hit one of them.
std::string Member::target_of(const Action& action) {
  std::string file = file_of(action.part);
  if (action.part != Part::store) return file;
  const std::string directory = file.substr(0, file.rfind('/') + 1);
  std::vector<std::string> volumes;
  for (const io::sim::FileStanding& one : node_.files()) {
    const bool is_of_store = one.is_there && one.path.starts_with(directory);
    if (is_of_store && sqlite::volume_number(std::string_view(one.path).substr(directory.size()))) volumes.push_back(one.path);
  }
  if (volumes.empty()) return file;
  const std::uint64_t draw = course_.sim.decisions().below("corrupted-volume", {action.id}, 2 * volumes.size());
  return draw < volumes.size() ? volumes[draw] : file;
}

void Member::spoil(const Action& action) {
  if (gone_) return;
  const std::string file = target_of(action);
  if (!(action.kind == ActionKind::bit_rot ? rot(action, file) : node_.misdirect_next(file))) return;
  tell(action);
  if (action.kind == ActionKind::misdirected_write && action.lasting > base::Duration()) {
    course_.sim.after(action.lasting, [this, file] {
      if (!course_.is_calm) node_.evict(file);
    });
  }
  if (action.part == Part::log) course_.oracles.on_log_spoilt(name());
  else course_.oracles.on_store_spoilt(name());
}

bool Member::rot(const Action& action, const std::string& target) {
  const std::uint64_t draw = course_.sim.decisions().draw("rot", {action.id});
  if (action.part != Part::log) return node_.rot(target, draw);
  // Where nothing is written yet, or no more, nobody would notice. One in two hits the end: what is there nothing behind it proves.
  constexpr std::uint64_t kEndBytes = 512;
  const std::vector<Ledger::LogFile> files = course_.oracles.ledger().log_files(name());
  if (!files.empty() && (draw & 8U) != 0) {
    const std::uint64_t from = files.back().size - std::min(files.back().size, kEndBytes);
    return node_.rot_at(files.back().path, from + (draw >> 4U) % (files.back().size - from), static_cast<unsigned>(draw & 7U));
  }
  std::uint64_t all = 0;
  for (const Ledger::LogFile& file : files) all += file.size;
  if (all == 0) return false;
  std::uint64_t at = (draw >> 4U) % all;
  for (const Ledger::LogFile& file : files) {
    if (at < file.size) return node_.rot_at(file.path, at, static_cast<unsigned>(draw & 7U));
    at -= file.size;
  }
  return false;
}

void Member::lose_disk(const Action& action) {
  if (gone_) return;
  tell(action);
  course_.oracles.ledger().on_disk_lost(name());
  if (node_.is_up()) {
    on_process_gone();
    failed_.reset();
    static_cast<void>(node_.crash(CrashKind::power_loss));
    is_ready_ = is_stopping_ = has_ended_ = false;
  }
  node_.wipe_disk();
  course_.tenant.on_disk_wiped(number_);
  waiting_crash_ = nullptr;
  if (self_repair_of(course_.plan) > 1) {
    course_.oracles.promises().on_disk_lost(name());
    return restart_after(action.lasting);
  }
  is_disk_lost_ = true;
  go("its disk is lost");
  for (Member* const other : course_.members) {
    if (other->has_recorded(*this)) seen_by_.push_back(other);
    // This member's record of the other one is lost too.
    if (other->is_let_in() && other->could_bootstrap_again() && course_.findings.exempt(Exemption::unrecorded_empty_member)) {
      other->has_come_back_empty_ = false;
      if (other->node_.is_up()) other->end_process();
    }
  }
  is_restarted_early_ = action.lasting > base::Duration();
  if (!is_restarted_early_) return;
  course_.sim.after(action.lasting, [this] {
    if (!course_.is_calm && is_missed()) come_back_empty();
    else if (!course_.is_calm) course_.findings.exempt(Exemption::unrecorded_empty_member);
  });
}

bool Member::has_recorded(const Member& other) const {
  return node_.is_durable(peer::SeenPeers::path_of(course_.oracles.configurations().id_of(other.name())));
}

// With the voters that have no record of it, it is a majority.
bool Member::could_bootstrap_again() const {
  const std::uint32_t voters = voters_of(course_.plan);
  const auto would_object = [voters](const Member* other) { return other->number_ < voters && !other->is_disk_lost_; };
  return voters - std::count_if(seen_by_.begin(), seen_by_.end(), would_object) >= quorum_of(voters);
}

void Member::come_back_empty() {
  ASSERT(is_missed());
  has_come_back_empty_ = true;
  is_turned_away_ = false;
  if (node_.is_up()) end_process();
  node_.restart();
}

void Member::begin_crash(const Action& action) {
  if (waiting_crash_ != nullptr) return;
  waiting_crash_ = &action;
  waiting_until_ = course_.sim.now() + kCrashPatience;
}

bool Member::is_storing() const { return has_store_job(node_.running_jobs()); }

// The time into its moment at which a crash strikes; nothing while its moment has not come.
std::optional<base::Duration> Member::crash_offset(const Action& action) {
  if (!node_.is_up()) return std::nullopt;
  const bool is_late = course_.sim.now() >= waiting_until_;
  base::Duration within{};
  bool holds = true;
  switch (action.moment) {
    case Moment::any: break;
    case Moment::syncing: holds = is_syncing_; within = kSyncingOffset; break;
    case Moment::storing: holds = is_storing(); within = kStoringOffset; break;
    case Moment::recovering: holds = !is_ready_; within = kRecoveringOffset; break;
    case Moment::changing: holds = course_.oracles.has_open_change(name()); within = kChangingOffset; break;
    case Moment::new_format: {
      const std::vector<std::string> files = course_.tenant.store_files(base::StoreGeneration(1));
      const std::optional<VirtualTime> synced = files.empty() ? std::nullopt : node_.changing_until(files.front(), sqlite::kFormatVersionOffset, 4);
      if (synced) return std::max(*synced - course_.sim.now() - base::Duration(1), base::Duration{});
      holds = false;
      break;
    }
  }
  if (!holds) return is_late ? std::optional<base::Duration>(base::Duration{}) : std::nullopt;
  return course_.sim.decisions().between("crash-offset", {action.id}, base::Duration{}, within);
}

void Member::strike() {
  is_striking_ = false;
  // The faults may have ended meanwhile.
  if (waiting_crash_ == nullptr) return;
  const Action& action = *waiting_crash_;
  waiting_crash_ = nullptr;
  if (!node_.is_up()) return;
  const CrashKind kind = action.kind == ActionKind::power_loss ? CrashKind::power_loss : CrashKind::process_kill;
  crash(kind, action.lasting);
  for (const std::uint32_t other : action.others) {
    const base::Duration more = course_.sim.decisions().between("back-later", {action.id, other}, base::Duration{}, kBackLater);
    course_.members[other]->crash(kind, action.lasting + more);
  }
}

void Member::crash(CrashKind kind, base::Duration down) {
  if (!node_.is_up() || !is_in_use_) return;
  is_removed_ = false;  // it will find out again
  has_come_back_empty_ = false;
  const bool was_recovering = !is_ready_;
  on_process_gone();
  failed_.reset();
  tell(StoryKind::crashed, kind == CrashKind::power_loss ? "power lost" : "process killed");
  const io::sim::CrashReport report = node_.crash(kind);
  ++course_.crashes.total;
  if (report.damage.unfinished_syncs > 0) ++course_.crashes.with_sync_in_flight;
  if (has_store_job(report.running_jobs)) ++course_.crashes.in_store_job;
  if (was_recovering) ++course_.crashes.in_recovery;
  is_ready_ = is_stopping_ = has_ended_ = false;
  restart_after(down);
}

// --- the calm ---------------------------------------------------------------------------------------

void Member::heal() {
  ASSERT(course_.is_calm);
  calm_since_ = course_.sim.now();
  waiting_crash_ = nullptr;
  const Faults none = *faults_of({});
  node_.disk_faults() = none.disk;
  node_.faults() = none.node;
  node_.faults().turn_cost = course_.plan.turn_cost;
  node_.set_drift(0);
  node_.end_misdirections();
}

// A job that began on a hanging disk would go on hanging, and so would a turn that read many pages from it.
void Member::wake_up() {
  if (!is_in_use_ || gone_) return;
  const bool is_stuck = node_.host().ready_at() > course_.sim.now() + kStuckAfter;
  if (node_.is_up() && is_stuck) course_.findings.exempt(Exemption::hung_member_restarted);
  if (node_.is_up() && is_stuck) start_over();
  if (!node_.is_up()) return node_.restart();
  watch_jobs(node_.incarnation(), course_.sim.now() + kStuckAfter);
}

void Member::watch_jobs(std::uint64_t incarnation, io::sim::VirtualTime deadline) {
  if (!node_.is_up() || node_.incarnation() != incarnation || !is_in_use_ || node_.running_jobs().empty()) return;
  if (course_.sim.now() < deadline) {
    course_.sim.after(kStuckAfter / 30, [this, incarnation, deadline] { watch_jobs(incarnation, deadline); });
    return;
  }
  course_.findings.exempt(Exemption::hung_member_restarted);
  start_over();
  node_.restart();
}

void Member::start_over() {
  tell(StoryKind::crashed, "stopped by the simulator, to be restarted");
  end_process();
}

void Member::stay_broken(Ailment ailment) {
  ASSERT(!ailment_);
  ASSERT(is_in_use_);
  ailment_ = ailment;
  switch (ailment) {
    case Ailment::down:
      if (!node_.is_up()) return;
      on_process_gone();
      tell(StoryKind::crashed, "power lost permanently");
      static_cast<void>(node_.crash(CrashKind::power_loss));
      is_ready_ = false;
      return;
    case Ailment::hanging:
      node_.disk_faults().hung_per_million = 1'000'000;
      node_.disk_faults().hung = {kForever, 2 * kForever};
      return;
    case Ailment::cut_off:
    case Ailment::isolated: return;
    case Ailment::undialled: break;  // it is well, and stays among those who have to be
  }
  ASSERT(false && "no ailment of a member");
}

bool Member::is_late() const { return !is_ready_ && course_.sim.now() - calm_since_ >= kReadyWithin; }

// --- the end ----------------------------------------------------------------------------------------

void Member::stop_for_inspection() {
  ASSERT(course_.is_inspecting);
  on_process_gone();
  if (node_.is_up()) static_cast<void>(node_.crash(CrashKind::process_kill, io::sim::AsFault::no));
  is_ready_ = false;
}

void Member::inspect() { node_.restart(); }

}  // namespace sim
