// core/node/gateway/json_gateway.h: serves gRPC methods in JSON over HTTP, for clients without gRPC (behaviour reference §10.3).
//
//   curl -X POST http://127.0.0.1:2379/v3/kv/put -d '{"key": "Zm9v", "value": "YmFy"}'
//
// The gateway does not depend on any service: a table maps paths to methods, and protobuf descriptors drive the conversion.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "core/node/gateway/gateway_context.h"
#include "core/node/gateway/gateway_method.h"
#include "core/node/gateway/json_call.h"
#include "core/node/gateway/json_stream.h"
#include "core/node/gateway/web_socket_call.h"
#include "core/node/pool.h"
#include "core/rpc/server.h"

namespace node::inline lockstep_internal {

class JsonGateway final : public rpc::HttpHandler, private WebSocketCall::Gateway {
 public:
  // `server` has the services already, and outlives this but for its last moments.
  JsonGateway(Context& context, const rpc::Server& server, std::span<const GatewayRoute> routes, GatewayStyle style = {});
  // Serves the routes below /v3/ and /v3beta/. rpc::Server::add_http() serves them below any other folder.
  void add_to(rpc::Server& server);

 private:
  struct Target {
    GatewayMethod method;
    rpc::UnaryHandler* unary = nullptr;
    rpc::StreamHandler* stream = nullptr;
    rpc::CallCounts* counts = nullptr;  // the counters of whichever handler is set
  };
  void handle(rpc::HttpCall& call) override;
  JsonStream* open_stream(rpc::HttpCall& call) override;
  void answer(rpc::HttpCall& call) override;
  const Target* find(const rpc::HttpRequest& request) const;

  GatewayContext context_;
  std::map<std::string, Target, std::less<>> targets_;  // by path below the folder
  Pool<JsonCall> calls_;
  Pool<JsonStream> streams_;
  Pool<WebSocketCall> sockets_;
};

}  // namespace node
