// core/node/gateway/json_stream.h: a streaming call in JSON, with one response per line.
//
// The request body holds the client's messages, one JSON value after the other. The end of the body, or a malformed value, half-closes the
// stream. The service sees a gRPC stream, with the same back-pressure in both directions.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "core/node/gateway/counted_call.h"
#include "core/node/gateway/gateway_caller.h"
#include "core/node/gateway/gateway_context.h"
#include "core/node/gateway/gateway_method.h"
#include "core/node/gateway/json_input.h"
#include "core/node/gateway/json_output.h"
#include "core/node/pool.h"
#include "core/rpc/http.h"

namespace node::inline lockstep_internal {

class JsonStream final : private HttpCaller<rpc::StreamCall>,
                         private JsonInput::Listener,
                         private JsonOutput::Listener,
                         private rpc::CallCancelled,
                         private io::MemoryWaiter {
 public:
  JsonStream(GatewayContext& context, Pool<JsonStream>& pool)
      : context_(context), pool_(pool), input_(context, *this), output_(context, *this), counted_(context.service) {}

  // Answers as they come, and returns to the pool. `method`, `handler` and its `counts` outlive the call.
  void start(rpc::HttpCall& call, const GatewayMethod& method, rpc::StreamHandler& handler, rpc::CallCounts& counts);
  // Begins a stream as start() does, for a client whose messages arrive after the HTTP request.
  void open(rpc::HttpCall& call, const GatewayMethod& method, rpc::StreamHandler& handler, rpc::CallCounts& counts);
  // One or several of them, one value after the other. False: there is no memory for them. Requires: open() was called, and the response
  // has not ended.
  bool receive(std::string json, bool is_last = false);

 private:
  // The gRPC handler calls these functions.
  void set_response_metadata(std::string_view name, std::string_view value) override { output_.set_header(name, value); }
  using StreamCall::send;
  void send_headers() override { output_.send_headers(); }
  void send(std::initializer_list<std::string_view> parts) override;
  std::size_t queued_bytes() const override { return output_.queued_bytes(); }
  bool has_room(std::size_t queued_bytes_max) const override;
  void want_room() override;
  void finish(const rpc::Status& status) override;
  void pause_receiving(bool paused) override { input_.pause(paused); }

  void on_request(base::Result<std::string> request) override;
  void on_input_end() override;
  void on_drained() override;
  void on_memory() override { output_.want_drained(); }
  rpc::HttpCall& release_call() override;  // and returns to the pool
  void on_cancelled() override { release_call(); }
  void end_serving(rpc::StatusCode code);

  GatewayContext& context_;
  Pool<JsonStream>& pool_;
  JsonInput input_;
  JsonOutput output_;
  CountedCall counted_;
  rpc::HttpCall* call_ = nullptr;  // null: idle
  bool takes_one_request_ = false;
  rpc::StreamReceiver* service_ = nullptr;  // null: it has finished
};

}  // namespace node
