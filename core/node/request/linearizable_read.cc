#include "core/node/request/linearizable_read.h"

#include <utility>

#include "core/base/assert.h"
#include "core/base/log_text.h"
#include "core/base/mark.h"
#include "io/measure_list.h"

namespace node::inline lockstep_internal {

// --- the wait ---------------------------------------------------------------------------------------

void ReadIndexWait::begin_waiting() {
  ASSERT(!is_waiting_);
  is_waiting_ = true;
  context_.timeouts.begin(*this);
  // A failed member closes its ports on the next turn, which cancels the calls that arrive until then.
  if (!context_.is_stopped) context_.replica.read_index(*this);
}

void ReadIndexWait::stop_waiting() {
  if (!std::exchange(is_waiting_, false)) return;
  Expiring::unlink();
  replica::ReadWait::unlink();
}

void ReadIndexWait::on_readable() {
  stop_waiting();
  on_read_allowed();
}

void ReadIndexWait::on_refused(const base::Error& error) {
  // Clients must not notice the leader changes of planned restarts, and etcd's client does not retry a read-only transaction.
  if (error.code == base::Code::not_leader && context_.config.planned_restarts != PlannedRestarts::off && !context_.is_stopped) {
    context_.world.observer.reached(base::Mark::read_survived_leader_change);
    return context_.replica.read_index(*this);
  }
  context_.world.observer.measures().add(io::Count::failed_read_indexes);
  stop_waiting();
  on_read_refused(refusal_of(error));
}

// The read index request got no response. The error is the same with or without a leader (behaviour reference §1.2, §1.4).
void ReadIndexWait::on_expired() {
  context_.world.observer.measures().add(io::Count::slow_read_indexes);
  context_.world.observer.log(io::Level::warn, "timed out waiting for read index response (local node might have slow network)",
                              {{"timeout", base::duration_text(context_.config.request_timeout())}});
  stop_waiting();
  on_read_refused(ErrorId::timeout);
}

// --- a unary call -----------------------------------------------------------------------------------

void LinearizableRead::wait(rpc::UnaryCall& call) {
  ASSERT(call_ == nullptr);
  call_ = &call;
  call.on_cancel(*this);
  begin_waiting();
}

void LinearizableRead::on_read_allowed() {
  if (rpc::CallSteps* const steps = call_->steps(); steps != nullptr) steps->agreed = context_.world.clock.now();
  answer(*std::exchange(call_, nullptr));
}

void LinearizableRead::on_read_refused(ErrorId why) {
  std::exchange(call_, nullptr)->fail(to_status(why));
  abandoned();
}

void LinearizableRead::on_cancelled() {
  stop_waiting();
  call_ = nullptr;
  abandoned();
}

}  // namespace node
