#include "core/service/request/read_call.h"

#include <utility>

#include "core/base/assert.h"
#include "core/base/release.h"
#include "core/node/answer.h"
#include "core/service/protocol.h"

namespace service::inline lockstep_internal {

void ReadCall::start(rpc::UnaryCall& call, std::string caller, std::size_t method, std::string_view request, const Staleness& staleness) {
  ASSERT(call_ == nullptr);
  call_ = &call;
  caller_ = std::move(caller);
  method_ = method;
  request_ = request;
  oldest_ = staleness.oldest;
  call.on_cancel(*this);
  if (staleness.is_allowed && (!oldest_ || context_.has_reached(*oldest_))) return context_.slices.begin(*this);
  // Another member may be able to serve it at once.
  if (staleness.is_allowed && context_.leadership.leader() == base::MemberId::none) return on_read_refused(node::ErrorId::no_leader);
  begin_waiting();
}

void ReadCall::on_read_allowed() {
  if (oldest_ && context_.is_foreign(*oldest_)) return finish().fail(foreign_position());
  if (rpc::CallSteps* const steps = call_->steps(); steps != nullptr) steps->agreed = context_.world.clock.now();
  context_.slices.begin(*this);
}

void ReadCall::on_read_refused(node::ErrorId why) { finish().fail(status_of(why)); }

void ReadCall::run_slice() {
  const Answer answer = context_.read(method_, request_, caller_);
  if (!answer.is(Answer::Kind::wait)) {
    const bool is_large = answer.is(Answer::Kind::response) && answer.encoded().size() > context_.tuning.small_answer_bytes;
    if (is_large && !call_->may_build(0, *this)) return context_.waiters.leave(*this);
    if (!context_.is_stopped) context_.send_position(*call_);
    return node::respond(finish(), answer.encoded());
  }
  call_->stop_building();
  const std::optional<rpc::Status> refused = context_.held.hold(*this, *call_, caller_, request_.size());
  if (refused) return finish().fail(*refused);
  context_.waiters.park(*this, Waiters::Kind::read, answer.payload());
}

rpc::UnaryCall& ReadCall::finish() {
  stop_waiting();
  Sliced::unlink();
  MemoryWaiter::unlink();
  context_.waiters.leave(*this);
  context_.held.release(*this);
  base::release(request_);
  pool_.give_back(*this);
  return *std::exchange(call_, nullptr);
}

}  // namespace service
