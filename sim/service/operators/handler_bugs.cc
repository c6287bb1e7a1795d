#include "sim/service/operators/handler_bugs.h"

#include <algorithm>
#include <memory>

#include "core/base/hash.h"
#include "sim/addresses.h"
#include "sim/node/checks/node_command.h"
#include "sim/node/sizes/sizes.h"

namespace sim::service::inline lockstep_internal {

void HandlerBugs::arm(BugKind kind) {
  if (kind == BugKind::throw_once) exceptions_.arm(Exceptions::Kind::once);
  else if (kind == BugKind::throw_always) exceptions_.arm(Exceptions::Kind::always);
  else if (kind == BugKind::throw_calls) exceptions_.arm(Exceptions::Kind::calls);
  else armed_.push_back(kind);
}

void HandlerBugs::remove_causes() {
  bugs_.clear();
  exceptions_.fix();
}

// Now and then a fix is deployed just after a crash, and races with the cluster's decision.
std::uint32_t HandlerBugs::start_process(std::uint32_t member) {
  const std::uint64_t draw = base::mix64(plan_.seed, static_cast<std::uint64_t>(now_().count()));
  if (has_just_crashed_.erase(member) > 0 && draw % 16 == 0) deploy();
  return build_;
}

void HandlerBugs::read_note(std::uint32_t member, io::Disk& disk) {
  Note& note = notes_[member];
  note.stores.reset();
  const std::uint64_t draw = base::mix64(plan_.seed + member, static_cast<std::uint64_t>(now_().count())) % 16;
  if (draw < 4) note.on_disk = note.memory;
  if (draw == 4 && now_() < plan_.faults_until) {
    note.memory = note.on_disk;
    crashes_.on_old_note(member);
  }

  for (const ::service::CrashRecord& record : note.open.emplace(note.memory).records()) {
    ++oracle_.counts()["crash_records_from_notes"];
    crashes_.on_blamed(member, record);
    oracle_.on_late_fault(now_());
    if (write_crash_record(disk, record) && record.is_of_entry()) crashed_in_[member] = std::max(crashed_in_[member], record.entry);
  }
}

void HandlerBugs::erase_note(std::uint32_t member) {
  notes_.erase(member);
  crashes_.on_deaths_settled(member);
}

void HandlerBugs::on_returned(std::uint32_t member) {
  if (::service::RunningNote::Slot* const slot = std::exchange(notes_.at(member).running, nullptr)) ::service::RunningNote::leave(*slot);
}

bool HandlerBugs::fits(BugKind kind, const ::service::RunningHandler& handler) const {
  // These run at most a few times, so they have kinds of their own, which wait for them.
  if ((kind == BugKind::hook) != handler.name.starts_with("on_version") || handler.name.starts_with("index ")) return false;
  if ((kind == BugKind::fill) != handler.name.starts_with('$')) return false;
  const bool is_of_reads = kind == BugKind::read || kind == BugKind::read_memory;
  if (!handler.record->is_of_entry()) return is_of_reads;
  if (is_of_reads || crashes_.was_completed(handler.entry)) return false;
  if (kind == BugKind::storing) {
    // No member may have another record of the entry, with which the operator could skip it.
    const auto has_died_in_it = [&handler](const auto& death) { return death.second >= handler.entry; };
    return handler.record->step == 0 && std::ranges::none_of(crashed_in_, has_died_in_it) &&
           std::ranges::none_of(killed_in_, has_died_in_it) && !crashed_steps_.contains({handler.entry, 0});
  }
  if (kind == BugKind::tick) return handler.record->step > 0;
  return kind != BugKind::timer || handler.kind != "write";
}

void HandlerBugs::settle_armed(const ::service::RunningHandler& handler) {
  const auto armed = std::find_if(armed_.begin(), armed_.end(), [&](BugKind kind) { return fits(kind, handler); });
  if (armed == armed_.end()) return;
  Bug& bug = bugs_.emplace_back(Bug{*armed, build_, std::string(handler.name), handler.entry, handler.record->step});
  if (bug.kind == BugKind::members) bug.members = base::mix64(plan_.seed, handler.entry.value());
  if (bug.kind == BugKind::read_memory) bug.request = handler.record->request_id;
  if (bug.kind == BugKind::kills || bug.kind == BugKind::repeated_kills) kills_left_ = 12;
  if (bug.kind == BugKind::repeated_kills) repeats_kills_ = true;
  if (bug.kind == BugKind::storing) stored_with_kills_.insert(handler.entry);
  armed_.erase(armed);
}

bool HandlerBugs::hits(const Bug& bug, std::uint32_t member, std::uint32_t build, const ::service::RunningHandler& handler) const {
  if (build > bug.last_build || bug.handler != handler.name || bug.kind == BugKind::kills || bug.kind == BugKind::repeated_kills)
    return false;
  if (bug.kind == BugKind::read_memory) return bug.request == handler.record->request_id;
  if (bug.kind == BugKind::handler || bug.kind == BugKind::read || bug.kind == BugKind::fill) return true;
  if (bug.entry != handler.entry || bug.step != handler.record->step) return false;
  return bug.kind == BugKind::replay ? crashes_.was_completed(bug.entry) : ((bug.members >> member) & 1U) != 0;
}

bool HandlerBugs::strike(std::uint32_t member, std::uint32_t build, const ::service::RunningHandler& handler, io::Disk& disk) {
  if (!handler.record) return false;
  if (handler.role == ::service::HandlerRole::lost_row) return strike_at_lost_row(member, *handler.record, disk);
  Note& note = notes_.at(member);
  using Activity = ::service::RunningNote::Activity;
  note.running = note.open->enter(*handler.record, handler.may_block ? Activity::delivery : Activity::handler);

  const std::pair step(handler.entry, handler.record->step);
  const bool has_faults = now_() < plan_.faults_until;
  if (has_faults) settle_armed(handler);
  const auto is_hit = [&](const Bug& bug) { return hits(bug, member, build, handler); };
  if (is_stored_with_kills(handler.entry)) {
    const auto is_its_bug = [&](const Bug& bug) { return bug.kind == BugKind::storing && is_hit(bug); };
    if (has_faults && std::ranges::any_of(bugs_, is_its_bug)) note.stores = *handler.record;
    return false;
  }
  // The operator may have seen the record of a step that the entry no longer reaches. If it is completed without a skip, only a retry helps.
  const bool may_be_skipped = !crashes_.was_completed(handler.entry) || crashes_.was_skipped(handler.entry, step.second);
  const bool is_doomed_step = is_doomed(handler.entry) && crashed_steps_.contains(step) && may_be_skipped;
  const auto bug = has_faults ? std::find_if(bugs_.begin(), bugs_.end(), is_hit) : bugs_.end();
  if (!is_doomed_step && bug == bugs_.end()) return has_faults && kill_innocently(member, handler);

  ++oracle_.counts()["handler_crashes_in_" + std::string(handler.kind)];
  if (bug != bugs_.end() && (bug->kind == BugKind::memory || bug->kind == BugKind::read_memory)) {
    crashes_.on_death_without_record(member, *handler.record);
  } else if (write_crash_record(disk, *handler.record)) {  // the disk has its own faults
    note.memory = {};
    crashes_.on_deaths_settled(member);
    if (!handler.record->is_of_entry()) crashes_.on_crash_outside_log(handler.name, handler.record->build);
  } else {
    crashes_.on_death_without_record(member, *handler.record);
  }
  if (handler.record->is_of_entry()) {
    crashed_steps_.insert(step);
    crashed_in_[member] = std::max(crashed_in_[member], handler.entry);
  }
  has_just_crashed_.insert(member);
  end_process(member);
  return true;
}

// In some runs the handlers read as if under `noexcept`, so a damaged row ends their process.
bool HandlerBugs::strike_at_lost_row(std::uint32_t member, const ::service::CrashRecord& record, io::Disk& disk) {
  if (plan_.scenario != kLifeScenario || base::mix64(plan_.seed, 3) % 2 == 0 || !write_crash_record(disk, record)) return false;
  ++oracle_.counts()["deaths_at_damaged_rows"];
  end_process(member);
  return true;
}

bool HandlerBugs::kill_innocently(std::uint32_t member, const ::service::RunningHandler& handler) {
  if (kills_left_ == 0) return false;
  if (repeats_kills_) {
    // The third kill in a row would count as a crash. Reads are rarer than entries, so they get a larger share.
    const int death_count = crashes_.deaths_since_return(member, *handler.record);
    const bool is_drawn = base::mix64(plan_.seed + member, static_cast<std::uint64_t>(now_().count())) % 16 == 0;
    const bool may_strike = !handler.record->is_of_entry() || is_drawn || death_count == 1;
    if (death_count >= 2 || !may_strike) return false;
    ++oracle_.counts()[handler.record->is_of_entry() ? "innocent_kills_in_entries" : "innocent_kills_outside_the_log"];
  } else if (handler.entry <= killed_in_[member]) {
    return false;
  }
  --kills_left_;
  killed_in_[member] = std::max(killed_in_[member], handler.entry);
  crashes_.on_death_without_record(member, *handler.record);
  end_process(member);
  return true;
}

void HandlerBugs::end_process(std::uint32_t member) {
  oracle_.on_late_fault(now_());
  machines_->crash_handler(member);
}

// Sometimes a follower gets a fixed build after it has promised not to run an entry, but before it receives the leader's skip.
void HandlerBugs::on_appended(std::string_view member, const io::Appended& entry) {
  if (crashed_in_.empty() || entry.id.index <= last_skip_ || now_() >= plan_.faults_until) return;
  if (size_or(plan_, kDeploysDuringSkipsSize, 0) == 0) return;
  const base::Entry copy{entry.id, entry.kind, std::make_shared<const std::string>(entry.bytes)};
  const std::optional<::service::CrashCommand> command = ::service::decode_crash_command(command_of(copy));
  if (!command || command->kind != ::service::CommandKind::skip) return;
  last_skip_ = entry.id.index;

  const auto is_follower = [member](const auto& blocked) { return member_name(blocked.first) != member; };
  const auto follower = std::find_if(crashed_in_.begin(), crashed_in_.end(), is_follower);
  if (follower == crashed_in_.end() || base::mix64(plan_.seed, last_skip_.value()) % 2 != 0) return;
  deploy();
  machines_->restart(follower->first);
  // Otherwise the leader would send the skip again at once. The other followers may still receive it.
  const auto leader = std::find_if_not(crashed_in_.begin(), crashed_in_.end(), is_follower);
  if (leader != crashed_in_.end()) machines_->restart(leader->first);
}

void HandlerBugs::on_applied(std::uint32_t member, base::LogIndex index) {
  if (may_be_blocked(member) && crashed_in_[member] <= index) crashed_in_.erase(member);
  if (const std::optional<::service::CrashRecord> place = std::exchange(notes_[member].stores, std::nullopt)) {
    ++oracle_.counts()["kills_while_storing"];
    notes_[member].open->enter(*place, ::service::RunningNote::Activity::storing);
    crashes_.on_death_while_storing(member, *place);
    oracle_.on_late_fault(now_());
    machines_->on_killed_after_handler(member);
    machines_->restart(member);
  }
  const auto is_replay_bug = [index](const Bug& bug) { return bug.kind == BugKind::replay && bug.entry == index; };
  const bool is_first_success = !crashes_.was_completed(index) && std::any_of(bugs_.begin(), bugs_.end(), is_replay_bug);
  if (is_first_success && now_() < plan_.faults_until) machines_->restart(member);
}

}  // namespace sim::service
