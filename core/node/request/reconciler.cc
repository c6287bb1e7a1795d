#include "core/node/request/reconciler.h"

#include <algorithm>
#include <chrono>

#include "core/base/assert.h"
#include "core/node/command.h"
#include "core/node/request/context.h"

namespace node::inline lockstep_internal {

Reconciler::Reconciler(const MemberParts& parts, OnEnd on_end)
    : Reconciler(parts.world.clock, parts.config, parts.replica, parts.leadership, std::move(on_end)) {
  member_ = &parts;
}

void Reconciler::propose_until_applied(std::string command) {
  ASSERT(!command.empty());
  cancel();
  repeated_ = std::move(command);
  timeout_ = {};
  on_timer();
}

base::Status Reconciler::propose_in_term(std::string_view command) {
  ASSERT(!command.empty());
  cancel();
  const bool is_raise = static_cast<std::uint8_t>(command.front()) == kRaiseLevelCommand;
  if (!is_raise && member_ != nullptr && member_->is_in_old_cluster())
    return base::fail(base::Code::unavailable, "the cluster is below the lowest feature level that this build serves");
  base::Status proposed = replica_.propose(command, {}, 0, attempts_.front());
  if (proposed) begin_waiting(config_.request_timeout());
  return proposed;
}

void Reconciler::begin_waiting(base::Duration timeout) {
  is_pending_ = true;
  clock_.arm(timer_, clock_.now() + timeout);
  if (!LeaderWait::is_linked()) leadership_.wait(*this);
}

void Reconciler::cancel() {
  if (!std::exchange(is_pending_, false)) return;
  repeated_.clear();
  abandon_attempts();
  timer_.disarm();
  LeaderWait::unlink();
}

void Reconciler::end(const Result& result) {
  ASSERT(is_pending_);
  cancel();
  on_end_(result);
}

void Reconciler::on_refused(const base::Error& error) {
  ASSERT(timer_.is_armed());
  if (repeated_.empty()) end(base::fail(base::Code::unavailable, error.detail));
}

void Reconciler::abandon_attempts() {
  for (Attempt& attempt : attempts_) replica_.abandon(attempt);
}

// The timeout of a repeated command doubles while there is a leader, so a slow cluster gets few copies of it. It stays short enough for a
// link that has returned, and the last few attempts keep waiting for a cluster that is slower still.
void Reconciler::on_timer() {
  constexpr base::Duration kRepeatedWithin = std::chrono::seconds(3);
  if (repeated_.empty()) return end(base::fail(base::Code::outcome_unknown, "the proposal has timed out"));

  const bool is_retry = timeout_ != base::Duration() && leadership_.leader() != base::MemberId::none;
  Attempt& attempt = attempts_[attempt_count_++ % attempts_.size()];
  is_retry ? replica_.abandon(attempt) : abandon_attempts();
  static_cast<void>(replica_.propose(repeated_, {}, 0, attempt));  // the timer also repeats a refused one
  timeout_ = is_retry ? std::min(2 * timeout_, std::max(kRepeatedWithin, config_.election_timeout)) : config_.election_timeout;
  begin_waiting(timeout_);
}

void Reconciler::on_new_leader(base::MemberId /*leader*/) {
  if (repeated_.empty()) return end(base::fail(base::Code::not_leader, "the leader has changed"));

  // A proposal that has waited for a leader is on its way now, and needs no second entry.
  timeout_ = {};
  begin_waiting(std::min(2 * config_.heartbeat_interval, config_.election_timeout));
}

}  // namespace node
