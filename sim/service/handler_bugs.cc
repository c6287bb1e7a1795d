#include "sim/service/handler_bugs.h"

#include <algorithm>

#include "core/base/hash.h"

namespace sim::service::inline lockstep_internal {

// Now and then a fix is deployed just after a crash, and races with the cluster's decision.
std::uint32_t HandlerBugs::start_process(std::uint32_t member) {
  const std::uint64_t draw = base::mix64(plan_.seed, static_cast<std::uint64_t>(now_().count()));
  if (has_just_crashed_.erase(member) > 0 && draw % 16 == 0) deploy();
  return build_;
}

// Without a version's handler or the filling of an index, the service would break in ways that no oracle could excuse.
bool HandlerBugs::fits(BugKind kind, const ::service::RunningHandler& handler) const {
  if (handler.kind == "version" || handler.name.starts_with('$')) return false;
  if (!handler.record->is_of_entry()) return kind == BugKind::read && oracle_.replay().allows_skips();
  if (kind == BugKind::read || crashes_.was_completed(handler.entry)) return false;
  if (kind == BugKind::tick) return handler.record->step > 0;
  return kind != BugKind::timer || handler.kind != "write";
}

void HandlerBugs::settle_armed(const ::service::RunningHandler& handler) {
  const auto armed = std::find_if(armed_.begin(), armed_.end(), [&](BugKind kind) { return fits(kind, handler); });
  if (armed == armed_.end()) return;
  Bug& bug = bugs_.emplace_back(Bug{*armed, build_, std::string(handler.name), handler.entry, handler.record->step});
  if (bug.kind == BugKind::members) bug.members = base::mix64(plan_.seed, handler.entry.value());
  armed_.erase(armed);
}

bool HandlerBugs::hits(const Bug& bug, std::uint32_t member, std::uint32_t build, const ::service::RunningHandler& handler) const {
  if (build > bug.last_build || bug.handler != handler.name) return false;
  if (bug.kind == BugKind::handler || bug.kind == BugKind::read) return true;
  if (bug.entry != handler.entry || bug.step != handler.record->step) return false;
  return bug.kind == BugKind::replay ? crashes_.was_completed(bug.entry) : ((bug.members >> member) & 1U) != 0;
}

bool HandlerBugs::strike(std::uint32_t member, std::uint32_t build, const ::service::RunningHandler& handler, io::Disk& disk) {
  if (!handler.record) return false;
  const std::pair step(handler.entry, handler.record->step);
  const bool has_faults = now_() < plan_.faults_until;
  if (has_faults) settle_armed(handler);
  const auto is_hit = [&](const Bug& bug) { return hits(bug, member, build, handler); };
  const bool is_doomed_step = is_doomed(handler.entry) && crashed_steps_.contains(step);
  // The operator goes on skipping such an entry. Once it is completed, a crash in another of its handlers would make that a loss.
  if (is_doomed(handler.entry) && crashes_.was_completed(handler.entry) && !is_doomed_step) return false;
  if (!is_doomed_step && !(has_faults && std::any_of(bugs_.begin(), bugs_.end(), is_hit))) return false;

  ++oracle_.counts()["handler_crashes_in_" + std::string(handler.kind)];
  const bool is_recorded = write_crash_record(disk, *handler.record).has_value();  // the disk has its own faults
  if (handler.record->is_of_entry()) {
    crashed_steps_.insert(step);
    crashed_in_[member] = std::max(crashed_in_[member], handler.entry);
  } else if (is_recorded) {
    crashes_.on_crash_outside_log(handler.name);
  }
  has_just_crashed_.insert(member);
  oracle_.on_late_fault(now_());
  machines_->crash_handler(member);
  return true;
}

void HandlerBugs::on_applied(std::uint32_t member, base::LogIndex index) {
  if (may_be_blocked(member) && crashed_in_[member] <= index) crashed_in_.erase(member);
  const auto is_replay_bug = [index](const Bug& bug) { return bug.kind == BugKind::replay && bug.entry == index; };
  const bool is_first_success = !crashes_.was_completed(index) && std::any_of(bugs_.begin(), bugs_.end(), is_replay_bug);
  if (is_first_success && now_() < plan_.faults_until) machines_->restart(member);
}

}  // namespace sim::service
