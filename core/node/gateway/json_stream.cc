#include "core/node/gateway/json_stream.h"

#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/node/gateway/gateway_response.h"

namespace node::inline lockstep_internal {

void JsonStream::start(rpc::HttpCall& call, const GatewayMethod& method, rpc::StreamHandler& handler, rpc::CallCounts& counts) {
  open(call, method, handler, counts);
  if (receive(call.take_body(), true)) return;
  counted_.end(rpc::StatusCode::resource_exhausted);
  release_call().respond(gateway_error({rpc::StatusCode::resource_exhausted, context_.options.no_memory_text}));
}

void JsonStream::open(rpc::HttpCall& call, const GatewayMethod& method, rpc::StreamHandler& handler, rpc::CallCounts& counts) {
  ASSERT(call_ == nullptr);
  call_ = &call;
  takes_one_request_ = !method.descriptor->client_streaming();
  call.on_cancel(*this);
  call.ends_with_client();
  begin(call, std::nullopt, context_.style);
  counted_.begin(counts, connection(), method.rpc_path);
  input_.start(call, *method.descriptor->input_type());
  output_.start(call, *method.descriptor);
  service_ = handler.open(*this);
}

// --- requests ---------------------------------------------------------------------------------------

bool JsonStream::receive(std::string json, bool is_last) {
  if (!input_.has_room_for(json.size())) {
    context_.refuse_for_memory(call_->memory());
    return false;
  }
  input_.add(std::move(json), is_last);
  return true;
}

void JsonStream::on_request(base::Result<std::string> request) {
  if (!request && takes_one_request_) {
    counted_.end(rpc::StatusCode::invalid_argument);
    return release_call().respond(gateway_error(context_.style.own_error(rpc::StatusCode::invalid_argument, request.error().detail)));
  }
  if (!request) return;
  if (takes_one_request_) input_.stop();
  counted_.receive(*request);
  service_->on_message(*request);
  if (takes_one_request_ && service_ != nullptr) service_->on_half_close();
}

// An empty body is the empty request, where exactly one is needed.
void JsonStream::on_input_end() { takes_one_request_ ? on_request(std::string()) : service_->on_half_close(); }

// --- responses --------------------------------------------------------------------------------------

void JsonStream::send(std::initializer_list<std::string_view> parts) {
  std::size_t size = 0;
  for (const std::string_view part : parts) size += part.size();
  std::vector<std::string> message(1);
  message.front().reserve(size);
  for (const std::string_view part : parts) message.front().append(part);
  counted_.send(message);
  output_.push(std::move(message));
}

bool JsonStream::has_room(std::size_t queued_bytes_max) const {
  return queued_bytes() < queued_bytes_max && call_->memory().admits_to_stream(queued_bytes());
}

void JsonStream::want_room() {
  if (!MemoryWaiter::is_linked()) output_.want_drained();
}

void JsonStream::on_drained() {
  if (call_->memory().stream_bytes_max() > 0) return service_->on_room();
  context_.service.world.observer.reached(base::Mark::stream_waits_for_memory);
  call_->memory().wait_for_stream(*this);
}

void JsonStream::finish(const rpc::Status& status) {
  counted_.end(status.code, status.message);
  end_serving(status.code);
  output_.close(status);
}

void JsonStream::end_serving(rpc::StatusCode code) {
  service_ = nullptr;
  counted_.end(code);
  input_.stop();
  MemoryWaiter::unlink();
}

rpc::HttpCall& JsonStream::release_call() {
  rpc::StreamReceiver* const service = service_;
  end_serving(rpc::StatusCode::cancelled);  // unless the service has finished
  if (service != nullptr) service->on_cancelled();
  output_.stop();
  pool_.give_back(*this);
  return *std::exchange(call_, nullptr);
}

}  // namespace node
