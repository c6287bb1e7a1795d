// core/etcd/gateway/gateway_caller.h: presents an HTTP client to the services as a caller.
//
// The token comes in `Authorization`, and other metadata in `Grpc-Metadata-…` headers. Client certificates do not authenticate here.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "core/rpc/http.h"
#include "core/rpc/server.h"

namespace etcd {

// `Call` is rpc::CallContext, or a kind of call.
template <typename Call>
class HttpCaller : public Call {
 public:
  // The call outlives the questions that are asked for it.
  void begin(const rpc::HttpCall& call, std::optional<base::Instant> deadline) {
    call_ = &call;
    deadline_ = deadline;
  }

  std::optional<std::string_view> metadata(std::string_view name) const override {
    const rpc::HttpRequest& request = call_->request();
    if (name == "authorization") {
      if (const std::optional<std::string_view> token = request.header(name)) return token;
    }
    return request.header("grpc-metadata-" + std::string(name));
  }
  std::optional<base::Instant> deadline() const override { return deadline_; }
  std::string peer_text() const override { return call_->peer_text(); }
  std::string_view verified_identity() const override { return {}; }
  std::uint64_t connection() const override { return call_->connection(); }

 protected:
  ~HttpCaller() = default;

 private:
  const rpc::HttpCall* call_ = nullptr;
  std::optional<base::Instant> deadline_;
};

class GatewayCaller final : public HttpCaller<rpc::CallContext> {};

}  // namespace etcd
