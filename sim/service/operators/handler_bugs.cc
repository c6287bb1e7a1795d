#include "sim/service/operators/handler_bugs.h"

#include <algorithm>

#include "core/base/hash.h"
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

void HandlerBugs::read_note(std::uint32_t member, std::uint64_t build_hash, io::Disk& disk) {
  Note& note = notes_[member];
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
    if (write_crash_record(disk, record) && record.is_of_command()) written_[member].insert(record);
  }

  // A process drops the records of another build.
  const auto is_gone = [&](const ::service::CrashRecord& record) {
    return record.build != build_hash || !disk.exists(path_of(record).data()).value_or(false);
  };
  std::erase_if(written_[member], is_gone);
  kept_[member] = {&disk, written_[member]};
}

void HandlerBugs::check_records(std::uint32_t member) {
  const auto kept = kept_.find(member);
  if (kept == kept_.end()) return;
  std::erase_if(kept->second.records, [&](const ::service::CrashRecord& record) {
    const bool is_removed = !kept->second.disk->exists(path_of(record).data()).value_or(true);
    if (is_removed) crashes_.on_record_removed(record);
    return is_removed;
  });
}

void HandlerBugs::erase_note(std::uint32_t member) {
  notes_.erase(member);
  crashes_.on_deaths_settled(member);
}

// Its outcome, if it has one, counts as stored at once.
void HandlerBugs::on_returned(std::uint32_t member) {
  using ::service::RunningNote;
  Note& note = notes_.at(member);
  RunningNote::Slot* const slot = std::exchange(note.running, nullptr);
  if (slot == nullptr) return;
  RunningNote::leave(*slot);
  RunningNote::leave(*note.open->enter(slot->place, RunningNote::Activity::storing));
}

bool HandlerBugs::fits(BugKind kind, const ::service::RunningHandler& handler) const {
  // These run at most a few times, so they have kinds of their own, which wait for them.
  if ((kind == BugKind::hook) != handler.name.starts_with("on_version") || handler.name.starts_with("index ")) return false;
  if ((kind == BugKind::fill) != handler.name.starts_with('$')) return false;
  const bool is_of_reads = kind == BugKind::read || kind == BugKind::read_memory;
  if (is_of_reads != (handler.entry == base::LogIndex())) return false;
  if (kind == BugKind::tick) return handler.step > 0;
  return kind != BugKind::timer || handler.kind != "write";
}

void HandlerBugs::settle_armed(const ::service::RunningHandler& handler) {
  const auto armed = std::find_if(armed_.begin(), armed_.end(), [&](BugKind kind) { return fits(kind, handler); });
  if (armed == armed_.end()) return;
  Bug& bug = bugs_.emplace_back(Bug{*armed, build_, std::string(handler.name), handler.record->request_id});
  if (bug.kind == BugKind::members) bug.members = base::mix64(plan_.seed, handler.entry.value());
  if (bug.kind == BugKind::kills || bug.kind == BugKind::repeated_kills) kills_left_ = 12;
  if (bug.kind == BugKind::repeated_kills) repeats_kills_ = true;
  armed_.erase(armed);
}

bool HandlerBugs::hits(const Bug& bug, std::uint32_t member, std::uint32_t build, const ::service::RunningHandler& handler) const {
  if (build > bug.last_build || bug.handler != handler.name || bug.kind == BugKind::kills || bug.kind == BugKind::repeated_kills)
    return false;
  if (bug.kind == BugKind::handler || bug.kind == BugKind::read || bug.kind == BugKind::fill) return true;
  return bug.request == handler.record->request_id && ((bug.members >> member) & 1U) != 0;
}

bool HandlerBugs::strike(std::uint32_t member, std::uint32_t build, const ::service::RunningHandler& handler, io::Disk& disk) {
  if (!handler.record) return false;
  if (handler.role == ::service::HandlerRole::lost_row) return strike_at_lost_row(member, *handler.record, disk);
  Note& note = notes_.at(member);
  using Activity = ::service::RunningNote::Activity;
  note.running = note.open->enter(*handler.record, handler.may_block ? Activity::delivery : Activity::handler);

  if (handler.entry != base::LogIndex()) crashes_.on_evaluating(handler.name, *handler.record);
  if (now_() >= plan_.faults_until) return false;

  settle_armed(handler);
  const auto bug = std::ranges::find_if(bugs_, [&](const Bug& one) { return hits(one, member, build, handler); });
  if (bug == bugs_.end()) return kill_innocently(member, handler);

  ++oracle_.counts()["handler_crashes_in_" + std::string(handler.kind)];
  // A client soon gives up, but work comes back until its crash is counted.
  const bool is_too_large = (bug->kind == BugKind::memory || bug->kind == BugKind::timer) && base::mix64(plan_.seed, bug->request) % 2 == 0;
  const bool is_killed = bug->kind == BugKind::memory || bug->kind == BugKind::read_memory || is_too_large;
  if (!is_killed && write_crash_record(disk, *handler.record)) {  // the disk has its own faults
    note.memory = {};
    crashes_.on_deaths_settled(member);
    crashes_.on_crash(handler.name, *handler.record);
    if (handler.record->is_of_command()) written_[member].insert(*handler.record);
  } else {
    if (is_too_large) begin_storing(note, *handler.record);
    crashes_.on_death_without_record(member, *handler.record);
  }
  has_just_crashed_.insert(member);
  end_process(member);
  return true;
}

// The handler returns, and its outcome is too large for the process. Deaths within the handler have a count of their own, so the oracle
// could not judge a mixture.
void HandlerBugs::begin_storing(Note& note, const ::service::CrashRecord& place) {
  if (note.running->deaths > 0) return;
  ++oracle_.counts()["kills_after_return"];
  ::service::RunningNote::leave(*note.running);
  note.running = note.open->enter(place, ::service::RunningNote::Activity::storing);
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
  // The third kill in a row would count as a crash. Reads are rarer than entries, so they get a larger share.
  const bool is_for_entry = handler.entry != base::LogIndex();
  const int death_count = crashes_.deaths_since_return(member, *handler.record);
  const bool is_drawn = base::mix64(plan_.seed + member, static_cast<std::uint64_t>(now_().count())) % 16 == 0;
  const bool may_strike =
      repeats_kills_ ? death_count == 1 || (death_count == 0 && (!is_for_entry || is_drawn)) : is_for_entry && death_count == 0;
  if (!may_strike) return false;
  ++oracle_.counts()[is_for_entry ? "innocent_kills_in_entries" : "innocent_kills_outside_the_log"];
  --kills_left_;
  crashes_.on_death_without_record(member, *handler.record);
  end_process(member);
  return true;
}

void HandlerBugs::end_process(std::uint32_t member) {
  on_process_ended(member);
  oracle_.on_late_fault(now_());
  machines_->crash_handler(member);
}

}  // namespace sim::service
