#include "core/service/read_call.h"

#include <utility>

#include "core/base/assert.h"
#include "core/base/release.h"
#include "core/node/answer.h"
#include "core/node/maintenance/corrupt_alarm.h"
#include "core/service/protocol.h"

namespace service {

void ReadCall::start(rpc::UnaryCall& call, std::size_t method, std::string_view request) {
  ASSERT(call_ == nullptr);
  call_ = &call;
  method_ = method;
  request_ = request;
  call.on_cancel(*this);
  begin_waiting();
}

void ReadCall::on_read_allowed() {
  if (rpc::CallSteps* const steps = call_->steps(); steps != nullptr) steps->agreed = context_.world.clock.now();
  context_.slices.begin(*this);
}

void ReadCall::on_read_refused(node::ErrorId why) { finish().fail(status_of(why)); }

void ReadCall::run_slice() {
  if (context_.is_stopped) return on_read_refused(node::ErrorId::stopped);
  Machine& machine = context_.machine;
  if (node::has_corrupt_alarm(machine, machine.member()) || node::has_corrupt_alarm(machine, base::MemberId::none)) {
    return on_read_refused(node::ErrorId::corrupt);
  }
  const base::Result<std::string> answer = machine.read(method_, request_, call_->verified_identity());
  if (answer) return node::respond(finish(), *answer);
  on_read_refused(node::ErrorId::stopped);
  context_.failure.on_read_failed(answer.error());
}

rpc::UnaryCall& ReadCall::finish() {
  stop_waiting();
  Sliced::unlink();
  base::release(request_);
  pool_.give_back(*this);
  return *std::exchange(call_, nullptr);
}

}  // namespace service
