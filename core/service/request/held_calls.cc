#include "core/service/request/held_calls.h"

#include <utility>

#include "core/base/assert.h"
#include "core/service/protocol.h"
#include "io/slice.h"
#include "io/work_list.h"

namespace service::inline lockstep_internal {

namespace {

constexpr std::uint64_t kHeldCallBytes = 1024;  // besides its request
constexpr int kUnansweredLooksMax = 3;

}  // namespace

// A write that is not watched has been proposed, so only its entry can decide its result.
void HeldCall::Check::on_credentials_rejected(const rpc::Status& status) {
  if (!call.is_linked() && !call.needs_no_leader_) return;
  call.unlink();
  call.on_cut_off(status);
}

std::optional<rpc::Status> HeldCalls::hold(HeldCall& call, const rpc::CallContext& rpc_call, std::string_view caller,
                                           std::size_t request_bytes, bool has_other_limit) {
  if (context_.is_stopping) return status_of(node::ErrorId::stopped);
  const std::uint64_t bytes = kHeldCallBytes + request_bytes;
  if (bytes > call.bytes_) {
    context_.held_bytes += bytes - std::exchange(call.bytes_, bytes);
    if (!has_other_limit && context_.held_bytes + waiters_.bytes() > context_.tuning.held_call_bytes) {
      return failure(rpc::StatusCode::unavailable, "too many calls are waiting on this member; try again later");
    }
  }
  if (!call.is_linked()) watched_.push_back(call);
  credentials_.add(call.check_, rpc_call, caller);
  if (!timer_.is_armed()) context_.world.clock.arm(timer_, context_.world.clock.now() + context_.config.election_timeout);
  return std::nullopt;
}

void HeldCalls::spare_without_leader(HeldCall& call) {
  call.unlink();
  call.needs_no_leader_ = true;
}

void HeldCalls::release(HeldCall& call) {
  call.needs_no_leader_ = false;
  call.unlink();
  call.check_.unlink();
  ASSERT(context_.held_bytes >= call.bytes_);
  context_.held_bytes -= std::exchange(call.bytes_, 0);
}

void HeldCalls::stop() {
  ASSERT(context_.is_stopping);
  cut_off(status_of(node::ErrorId::stopped));
}

void HeldCalls::cut_off(rpc::Status status) {
  ReadWait::unlink();
  unanswered_looks_ = 0;
  status_ = std::move(status);
  ending_.take_all(watched_);
  if (!ending_.is_empty()) context_.world.clock.arm(timer_, context_.world.clock.now());
}

void HeldCalls::on_timer() {
  if (ending_.is_empty()) return probe_leader();
  io::Slice slice(context_.loop.budget());
  while (!ending_.is_empty() && slice.take(io::Work::slice)) ending_.pop_front().on_cut_off(status_);
  context_.world.clock.arm(timer_, context_.world.clock.now());
}

void HeldCalls::probe_leader() {
  if (watched_.is_empty() || context_.is_stopped) return cut_off(status_of(node::ErrorId::stopped));
  if (unanswered_looks_ == kUnansweredLooksMax) {
    const bool has_leader = context_.leadership.leader() != base::MemberId::none;
    return cut_off(has_leader ? failure(rpc::StatusCode::unavailable, "this member has fallen behind its cluster; try another")
                              : status_of(node::ErrorId::no_leader));
  }
  ++unanswered_looks_;
  if (!ReadWait::is_linked()) context_.replica.read_index(*this);
  context_.world.clock.arm(timer_, context_.world.clock.now() + context_.config.election_timeout);
}

}  // namespace service
