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

void ReadCall::start(rpc::UnaryCall& call, lockstep::detail::LongFunction function, bool is_stale) {
  function_ = std::move(function);
  start(call, std::string(call.verified_identity()), 0, {}, {is_stale, std::nullopt});
}

void ReadCall::on_read_allowed() {
  if (oldest_ && context_.is_foreign(*oldest_)) return finish().fail(foreign_position());
  if (rpc::CallSteps* const steps = call_->steps(); steps != nullptr) steps->agreed = context_.world.clock.now();
  context_.slices.begin(*this);
}

void ReadCall::on_read_refused(node::ErrorId why) { finish().fail(status_of(why)); }

void ReadCall::schedule() {
  if (!Sliced::is_linked()) context_.slices.add(*this);
}

bool ReadCall::respond(const Answer& answer) {
  const bool is_large = answer.is(Answer::Kind::response) && answer.encoded().size() > context_.tuning.small_answer_bytes;
  if (is_large && !call_->may_build(0, *this)) return false;
  if (!context_.is_stopped) context_.send_position(*call_);
  const std::unique_ptr<LongRead> read = std::move(long_);  // it may own the answer
  node::respond(finish(), answer.encoded());
  return true;
}

// Its state stays valid without a leader.
void ReadCall::begin_long_read(const Method* method) {
  if (method != nullptr) {
    // Waiting calls must not keep out a read that can begin at once.
    const std::optional<rpc::Status> refused = context_.held.hold(*this, *call_, caller_, request_.size(), context_.long_reads.has_room());
    if (refused) return finish().fail(*refused);
    HeldCalls::spare_without_leader(*this);
  }
  long_ =
      std::make_unique<LongRead>(context_.long_reads, LongRequest{method, function_, std::move(request_), caller_}, [this] { schedule(); });
  take_long_answer();
}

void ReadCall::take_long_answer() {
  const Answer* const answer = long_->front();
  if (answer == nullptr) return;
  if (function_ || answer->is(Answer::Kind::response)) return static_cast<void>(respond(*answer));
  const rpc::Status status = context_.status_of_long(method_, *answer);
  finish().fail(status);
}

void ReadCall::run_slice() {
  if (long_ != nullptr) return take_long_answer();
  const Method* const method = function_ ? nullptr : &context_.machine.schema().definition().methods[method_];
  if (method == nullptr || method->is_long) return begin_long_read(method);

  const std::optional<Answer> answer = context_.read(method_, request_, caller_, fetch_);
  if (!answer) return call_->stop_building();
  if (!answer->is(Answer::Kind::wait)) return respond(*answer) ? void() : context_.waiters.leave(*this);
  call_->stop_building();
  const std::optional<rpc::Status> refused = context_.held.hold(*this, *call_, caller_, request_.size());
  if (refused) return finish().fail(*refused);
  context_.waiters.park(*this, Waiters::Kind::read, answer->payload());
}

rpc::UnaryCall& ReadCall::finish() {
  fetch_.reset();
  long_.reset();
  function_ = nullptr;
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
