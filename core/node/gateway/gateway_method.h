// core/node/gateway/gateway_method.h: maps a path of the JSON gateway to a gRPC method (behaviour reference §10.3).
#pragma once

#include <google/protobuf/descriptor.h>
#include <span>
#include <string>
#include <string_view>

namespace node::inline lockstep_internal {

struct GatewayRoute {
  std::string_view path;          // below the gateway's folder
  std::string_view method;        // `etcdserverpb.KV.Range`
  bool waits_for_others = false;  // the call may wait indefinitely for another client
};
// The routes below /v3/ that every node serves.
std::span<const GatewayRoute> admin_routes();

struct GatewayMethod {
  std::string rpc_path;  // `/etcdserverpb.KV/Range`
  const google::protobuf::MethodDescriptor* descriptor = nullptr;
  bool waits_for_others = false;
  bool is_stream() const { return descriptor->client_streaming() || descriptor->server_streaming(); }
};
// Requires: the program has the method's generated code.
GatewayMethod method_of(const GatewayRoute& route);

}  // namespace node
