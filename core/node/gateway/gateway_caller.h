// core/node/gateway/gateway_caller.h: presents an HTTP client to the services as a caller.
//
// The token and the trace context have their own headers. Other metadata comes in `Grpc-Metadata-…` headers. GatewayStyle has the exceptions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "core/node/gateway/gateway_context.h"
#include "core/rpc/http.h"
#include "core/rpc/server.h"

namespace node::inline lockstep_internal {

// `Call` is rpc::CallContext, or a kind of call.
template <typename Call>
class HttpCaller : public Call {
 public:
  // The call outlives the questions that are asked for it.
  void begin(const rpc::HttpCall& call, std::optional<base::Instant> deadline, GatewayStyle style = {}) {
    call_ = &call;
    style_ = style;
    deadline_ = deadline;
  }

  std::optional<std::string_view> metadata(std::string_view name) const override {
    const rpc::HttpRequest& request = call_->request();
    if (name == "authorization" || name == "traceparent" || name == "tracestate" || style_.is_standard) {
      if (const std::optional<std::string_view> token = request.header(name)) return token;
    }
    return request.header("grpc-metadata-" + std::string(name));
  }
  std::optional<base::Instant> deadline() const override { return deadline_; }
  std::string peer_text() const override { return call_->peer_text(); }
  std::string_view verified_identity() const override {
    return style_.passes_certificates ? call_->verified_identity() : std::string_view();
  }
  std::uint64_t connection() const override { return call_->connection(); }

 protected:
  ~HttpCaller() = default;

 private:
  const rpc::HttpCall* call_ = nullptr;
  std::optional<base::Instant> deadline_;
  GatewayStyle style_;
};

class GatewayCaller final : public HttpCaller<rpc::CallContext> {};

}  // namespace node
