#include "core/node/request/reconciler.h"

#include <algorithm>

#include "core/base/assert.h"
#include "core/node/request/context.h"

namespace node::inline lockstep_internal {

Reconciler::Reconciler(const MemberParts& parts, OnEnd on_end)
    : Reconciler(parts.world.clock, parts.config, parts.replica, parts.leadership, std::move(on_end)) {}

void Reconciler::propose_until_applied(std::string command) {
  ASSERT(!command.empty());
  cancel();
  repeated_ = std::move(command);
  timeout_ = {};
  on_timer();
}

base::Status Reconciler::propose_in_term(std::string_view command) {
  cancel();
  base::Status proposed = replica_.propose(command, {}, 0, *this);
  if (proposed) begin_waiting(config_.request_timeout());
  return proposed;
}

void Reconciler::begin_waiting(base::Duration timeout) {
  is_pending_ = true;
  clock_.arm(*this, clock_.now() + timeout);
  if (!LeaderWait::is_linked()) leadership_.wait(*this);
}

void Reconciler::cancel() {
  if (!std::exchange(is_pending_, false)) return;
  repeated_.clear();
  replica_.abandon(*this);
  clock_.disarm(*this);
  LeaderWait::unlink();
}

void Reconciler::end(const Result& result) {
  ASSERT(is_pending_);
  cancel();
  on_end_(result);
}

void Reconciler::on_refused(const base::Error& error) {
  ASSERT(is_armed());
  if (repeated_.empty()) end(base::fail(base::Code::unavailable, error.detail));
}

// The timeout of a repeated command doubles while there is a leader, so a slow cluster gets few copies of it.
void Reconciler::on_timer() {
  if (repeated_.empty()) return end(base::fail(base::Code::outcome_unknown, "the proposal has timed out"));

  replica_.abandon(*this);
  static_cast<void>(replica_.propose(repeated_, {}, 0, *this));  // the timer also repeats a refused one
  const bool is_retry = timeout_ != base::Duration() && leadership_.leader() != base::MemberId::none;
  timeout_ = is_retry ? std::min(2 * timeout_, config_.request_timeout()) : config_.election_timeout;
  begin_waiting(timeout_);
}

void Reconciler::on_new_leader(base::MemberId /*leader*/) {
  if (repeated_.empty()) return end(base::fail(base::Code::not_leader, "the leader has changed"));

  // A proposal that has waited for a leader is on its way now, and needs no second entry.
  timeout_ = {};
  begin_waiting(std::min(2 * config_.heartbeat_interval, config_.election_timeout));
}

}  // namespace node
