#include "core/node/gateway/json_call.h"

#include <optional>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/node/gateway/gateway_response.h"
#include "core/rpc/timeout.h"

namespace node::inline lockstep_internal {

void JsonCall::start(rpc::HttpCall& call, const GatewayMethod& method, rpc::UnaryHandler& handler, rpc::CallCounts& counts) {
  ASSERT(call_ == nullptr);
  call_ = &call;
  memory_ = &call.memory();
  handler_ = &handler;
  counts_ = &counts;
  rpc_path_ = method.rpc_path;
  call.on_cancel(*this);
  // Otherwise a client that has timed out could still acquire the lock later.
  if (method.waits_for_others) call.ends_with_client();
  std::optional<base::Instant> deadline;
  if (const std::optional<std::string_view> text = call.request().header("grpc-timeout")) {
    const std::optional<base::Duration> timeout = rpc::parse_timeout(*text);
    if (!timeout) return refuse(context_.style.own_error(rpc::StatusCode::invalid_argument, "invalid grpc-timeout: " + std::string(*text)));
    deadline = context_.service.world.clock.now() + *timeout;
    context_.service.world.clock.arm(timer_, *deadline);
  }
  begin(call, deadline, context_.style);
  std::string body = call.take_body();
  if (!memory_->has_room_for_request(0, body.size())) return refuse(context_.refuse_for_memory(*memory_));
  input_.start(call, *method.descriptor->input_type());
  output_.start(call, *method.descriptor);
  input_.add(std::move(body), true);
}

void JsonCall::on_request(base::Result<std::string> request) {
  input_.stop();  // etcd ignores what follows the first value
  if (!request) return refuse(context_.style.own_error(rpc::StatusCode::invalid_argument, request.error().detail));
  counted_.begin(*counts_, connection(), rpc_path_);
  counted_.receive(*request);
  observed_.begin(context_.options.watch, *this, *request, context_.service.world.clock.now());
  observed_.keep_request();
  handler_->handle(*this, *request);
}

bool JsonCall::may_build(std::size_t bytes, io::MemoryWaiter& builder) {
  builder_ = &builder;
  if (memory_->may_build(builder, bytes)) return true;
  context_.service.world.observer.reached(base::Mark::answer_waits_for_memory);
  return false;
}

void JsonCall::stop_building() {
  if (builder_ != nullptr) memory_->end_building(*std::exchange(builder_, nullptr));
}

void JsonCall::respond(std::vector<std::string> parts) {
  counted_.send(parts);
  std::size_t size = 0;
  for (const std::string& part : parts) size += part.size();
  const bool is_small = parts.size() == 1 && size <= rpc::ObservedCall::kKeptBytes;
  observed_.answer(is_small ? parts.front() : std::string_view(), size);
  observed_.end(*this, rpc_path_, {}, context_.service.world.clock.now());

  output_.push(std::move(parts));
  end_serving({});
  output_.close({});
}

void JsonCall::fail(const rpc::Status& status) {
  counted_.end(status.code, status.message);
  end_serving(status);
  output_.close(status);
}

void JsonCall::end_serving(const rpc::Status& status) {
  service_ = nullptr;
  counted_.end(status.code);
  observed_.end(*this, rpc_path_, status, context_.service.world.clock.now());
  timer_.disarm();
  stop_building();
}

void JsonCall::on_timer() {
  const rpc::Status status{rpc::StatusCode::deadline_exceeded, "context deadline exceeded"};
  counted_.end(status.code);
  observed_.end(*this, rpc_path_, status, context_.service.world.clock.now());
  refuse(status);
}

void JsonCall::refuse(const rpc::Status& status) { release_call().respond(gateway_error(status)); }

rpc::HttpCall& JsonCall::release_call() {
  rpc::CallCancelled* const service = service_;
  end_serving({rpc::StatusCode::cancelled, "context canceled"});  // unless the service has answered
  if (service != nullptr) service->on_cancelled();
  input_.stop();
  output_.stop();
  pool_.give_back(*this);
  return *std::exchange(call_, nullptr);
}

}  // namespace node
