#include "core/service/request/write_call.h"

#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/base/release.h"
#include "core/node/answer.h"
#include "core/service/command.h"
#include "core/service/protocol.h"
#include "core/service/state/sessions.h"

namespace service::inline lockstep_internal {

void WriteCall::start(rpc::UnaryCall& call, std::string caller, std::string command, std::uint64_t session, bool may_wait,
                      std::optional<base::Duration> key_lifetime) {
  ASSERT(call_ == nullptr);
  call_ = &call;
  caller_ = std::move(caller);
  command_ = std::move(command);
  session_ = session;
  too_old_at_ = key_lifetime ? std::optional(context_.world.clock.now() + *key_lifetime / 2) : std::nullopt;
  may_wait_ = may_wait;
  was_withdrawn_ = false;
  if (!may_wait) return attempt();
  call.on_cancel(holder_);
  context_.slices.begin(*this);
}

void WriteCall::attempt() {
  if (fetch_.is_fetching()) return;
  HeldCall::unlink();
  if (context_.is_stopped) return fail(node::ErrorId::stopped);
  // While this call waited, another attempt may have been executed, and its key may have expired.
  if (too_old_at_ && context_.world.clock.now() > *too_old_at_) return fail(node::ErrorId::timeout);

  if (may_wait_ && !passes_trial()) return;

  // Below feature level 23 the leader cannot tell whether a write needs space, so only the NOSPACE alarm lets erasures through.
  const bool needs_space = is_call(command_) && !context_.machine.state().logs_outcomes() &&
                           !context_.machine.alarms().is_active(etcdserverpb::NOSPACE) && !context_.allows(Growth::rows, command_.size());
  if (session_ != 0) context_.leadership.wait(*this);
  propose(*call_, command_, needs_space ? command_.size() : 0);
}

bool WriteCall::passes_trial() {
  const base::Result<Calls::Trial> trial = context_.machine.calls().try_call(command_, caller_, fetch_);
  if (context_.machine.fetch_cold_rows(fetch_)) {
    may_wait_ = true;
    call_->on_cancel(holder_);
    return false;
  }
  if (!trial) {
    fail(node::ErrorId::stopped);
    context_.failure.on_read_failed(trial.error());
    return false;
  }
  if (trial->waits_for) park(*trial->waits_for);
  else if (trial->refusal) was_withdrawn_ ? fail(node::ErrorId::timeout) : node::respond(finish(), trial->refusal->encoded());
  return !trial->waits_for && !trial->refusal;
}

void WriteCall::back_off() {
  const std::optional<rpc::Status> refused = context_.held.hold(*this, *call_, caller_, command_.size());
  if (refused) return on_cut_off(*refused);
  context_.waiters.leave(*this);
  call_->on_cancel(holder_);
  context_.world.clock.arm(backoff_, context_.world.clock.now() + context_.config.heartbeat_interval);
}

void WriteCall::park(std::string_view reads) {
  const std::optional<rpc::Status> refused = context_.held.hold(*this, *call_, caller_, command_.size());
  if (refused) return finish().fail(*refused);
  may_wait_ = true;  // any handler waits for an index that is being filled
  call_->on_cancel(holder_);
  context_.waiters.park(*this, Waiters::Kind::write, reads, session_);
}

// From any other code than UNAVAILABLE the client would conclude that a withdrawn proposal has no effect.
void WriteCall::on_cut_off(const rpc::Status& status) {
  if (was_withdrawn_ && status.code != rpc::StatusCode::unavailable) return fail(node::ErrorId::timeout);
  finish().fail(status);
}

void WriteCall::on_woken() {
  if (!Sliced::is_linked()) context_.slices.add(*this);
}

// The old leader may have lost the proposal. In a session or with a key it is safe to propose it again, which is faster than the request's timeout.
void WriteCall::on_new_leader(base::MemberId /*leader*/) {
  context_.world.observer.reached(base::Mark::service_call_proposed_again);
  was_withdrawn_ = true;
  withdraw().on_cancel(holder_);
  context_.slices.add(*this);
}

rpc::Status WriteCall::status_of(node::ErrorId id) const { return service::status_of(was_withdrawn_ ? node::ErrorId::timeout : id); }

void WriteCall::applied(rpc::UnaryCall& call, std::string encoded) {
  Answer answer = Answer::decode(std::move(encoded));
  LeaderWait::unlink();
  if (answer.is(Answer::Kind::wait)) {
    context_.world.observer.reached(base::Mark::service_wait_after_trial);
    if (passes_trial()) back_off();
    return;
  }
  if (answer.is(Answer::Kind::error) && answer.is_error(command_void())) return back_off();
  // The client would conclude that this attempt had no effect.
  if (was_withdrawn_ && answer.is_error(session_expired())) return fail(node::ErrorId::timeout);
  if (answer.quotes_exception()) context_.move_exception_text_to_log(decode(command_)->name, answer);
  context_.send_position(call);
  if (large_.is_large(answer.encoded())) return large_.begin(stop(), answer.take_encoded());
  finish();
  node::respond(call, answer.encoded());
}

void WriteCall::fail(node::ErrorId id) {
  const rpc::Status status = status_of(id);
  finish().fail(status);
}

rpc::UnaryCall& WriteCall::stop() {
  backoff_.disarm();
  fetch_.reset();
  Sliced::unlink();
  LeaderWait::unlink();
  context_.waiters.leave(*this);
  context_.held.release(*this);
  base::release(command_);
  return *std::exchange(call_, nullptr);
}

rpc::UnaryCall& WriteCall::finish() {
  pool_.give_back(*this);
  return stop();
}

}  // namespace service
