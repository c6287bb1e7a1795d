#include "core/node/gateway/json_call.h"

#include <optional>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/node/gateway/gateway_response.h"
#include "core/node/gateway/standard_json.h"
#include "core/rpc/timeout.h"
#include "io/work_list.h"

namespace node {

class JsonCall::StandardWriter final : public WorkerTask {
 public:
  StandardWriter(JsonCall& call, std::string message) : call_(&call), type_(*call.response_type_), message_(std::move(message)) {}
  void run() override { json_ = to_standard_json(type_, message_); }
  void finished() override {
    if (call_ != nullptr) call_->on_standard_json(std::move(json_));
  }
  void forget() { call_ = nullptr; }

 private:
  JsonCall* call_;
  const google::protobuf::Descriptor& type_;  // of generated code
  const std::string message_;
  base::Result<std::string> json_;
};

void JsonCall::start(rpc::HttpCall& call, const GatewayMethod& method, rpc::UnaryHandler& handler, rpc::CallCounts& counts) {
  ASSERT(call_ == nullptr);
  call_ = &call;
  memory_ = &call.memory();
  response_type_ = method.descriptor->output_type();
  handler_ = &handler;
  counts_ = &counts;
  rpc_path_ = method.rpc_path;
  call.on_cancel(*this);
  // Otherwise a client that has timed out could still acquire the lock later.
  if (method.waits_for_others) call.ends_with_client();
  std::optional<base::Instant> deadline;
  if (const std::optional<std::string_view> text = call.request().header("grpc-timeout")) {
    const std::optional<base::Duration> timeout = rpc::parse_timeout(*text);
    if (!timeout) return refuse({rpc::StatusCode::invalid_argument, "invalid grpc-timeout: " + std::string(*text)});
    deadline = context_.service.world.clock.now() + *timeout;
    context_.service.world.clock.arm(*this, *deadline);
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
  if (!request) return refuse({rpc::StatusCode::invalid_argument, request.error().detail});
  counted_.begin(*counts_, connection(), rpc_path_);
  counted_.receive(*request);
  handler_->handle(*this, *request);
}

bool JsonCall::may_build(std::size_t bytes, io::MemoryWaiter& builder) {
  builder_ = &builder;
  if (memory_->may_build(builder, bytes)) return true;
  context_.service.world.observer.reached(base::Mark::answer_waits_for_memory);
  return false;
}

void JsonCall::respond(std::vector<std::string> parts) {
  counted_.send(parts);
  if (context_.style.is_standard) return respond_in_standard_json(parts);
  output_.push(std::move(parts));
  end_serving(rpc::StatusCode::ok);
  output_.close({});
}

void JsonCall::respond_in_standard_json(const std::vector<std::string>& parts) {
  std::string message;
  for (const std::string& part : parts) message += part;
  end_serving(rpc::StatusCode::ok);
  if (message.size() <= kStandardJsonOnLoopBytes) {
    context_.service.loop.budget().pay(io::Work::piece_parsed, 1 + message.size() / 64);
    return on_standard_json(to_standard_json(*response_type_, message));
  }
  auto writer = std::make_unique<StandardWriter>(*this, std::move(message));
  writer_ = writer.get();
  context_.service.machine.off_loop().run(std::move(writer));
}

void JsonCall::on_standard_json(base::Result<std::string> json) {
  if (!json) return refuse({rpc::StatusCode::internal, json.error().detail});
  release_call().respond(gateway_answer(std::move(*json)));
}

void JsonCall::fail(const rpc::Status& status) {
  counted_.end(status.code, status.message);
  end_serving(status.code);
  output_.close(status);
}

void JsonCall::end_serving(rpc::StatusCode code) {
  service_ = nullptr;
  counted_.end(code);
  context_.service.world.clock.disarm(*this);
  if (builder_ != nullptr) memory_->end_building(*std::exchange(builder_, nullptr));
}

void JsonCall::on_timer() {
  counted_.end(rpc::StatusCode::deadline_exceeded);
  refuse({rpc::StatusCode::deadline_exceeded, "context deadline exceeded"});
}

void JsonCall::refuse(const rpc::Status& status) { release_call().respond(gateway_error(status)); }

rpc::HttpCall& JsonCall::release_call() {
  rpc::CallCancelled* const service = service_;
  end_serving(rpc::StatusCode::cancelled);  // unless the service has answered
  if (service != nullptr) service->on_cancelled();
  if (writer_ != nullptr) std::exchange(writer_, nullptr)->forget();
  input_.stop();
  output_.stop();
  pool_.give_back(*this);
  return *std::exchange(call_, nullptr);
}

}  // namespace node
