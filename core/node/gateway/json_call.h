// core/node/gateway/json_call.h: one unary call in JSON.
//
//   idle -> reading -> serving -> writing -> idle
//
// The service sees it as a gRPC call, so the same admission checks and memory limits apply.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/node/gateway/counted_call.h"
#include "core/node/gateway/gateway_caller.h"
#include "core/node/gateway/gateway_context.h"
#include "core/node/gateway/gateway_method.h"
#include "core/node/gateway/json_input.h"
#include "core/node/gateway/json_output.h"
#include "core/node/pool.h"
#include "core/rpc/call_observer.h"
#include "core/rpc/http.h"
#include "io/clock.h"

namespace node::inline lockstep_internal {

class JsonCall final : private HttpCaller<rpc::UnaryCall>,
                       private JsonInput::Listener,
                       private JsonOutput::Listener,
                       private rpc::CallCancelled {
 public:
  JsonCall(GatewayContext& context, Pool<JsonCall>& pool)
      : context_(context), pool_(pool), input_(context, *this), output_(context, *this), counted_(context.service) {}

  // Answers, now or later, and returns to the pool. `method`, `handler` and its `counts` outlive the call.
  void start(rpc::HttpCall& call, const GatewayMethod& method, rpc::UnaryHandler& handler, rpc::CallCounts& counts);

 private:
  // The gRPC handler calls these functions.
  void set_response_metadata(std::string_view name, std::string_view value) override { output_.set_header(name, value); }
  void respond(std::string_view message) override { respond(std::vector<std::string>{std::string(message)}); }
  void respond(std::vector<std::string> parts) override;
  void fail(const rpc::Status& status) override;
  void on_cancel(rpc::CallCancelled& waiting) override { service_ = &waiting; }
  rpc::CallSteps* steps() override { return observed_.steps(); }
  bool may_build(std::size_t bytes, io::MemoryWaiter& builder) override;
  void stop_building() override;

  void on_request(base::Result<std::string> request) override;
  void on_input_end() override { on_request(std::string()); }  // an empty body is the empty request
  rpc::HttpCall& release_call() override;                      // and returns to the pool
  void on_cancelled() override { release_call(); }
  void on_timer();  // the deadline
  void end_serving(const rpc::Status& status);
  void refuse(const rpc::Status& status);

  GatewayContext& context_;
  Pool<JsonCall>& pool_;
  JsonInput input_;
  JsonOutput output_;
  CountedCall counted_;
  rpc::ObservedCall observed_;
  rpc::HttpCall* call_ = nullptr;  // null: idle
  io::MemoryLedger* memory_ = nullptr;
  rpc::UnaryHandler* handler_ = nullptr;
  rpc::CallCounts* counts_ = nullptr;
  std::string_view rpc_path_;
  rpc::CallCancelled* service_ = nullptr;  // that keeps the call
  io::MemoryWaiter* builder_ = nullptr;    // builds a large response
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace node
