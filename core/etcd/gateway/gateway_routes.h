// core/etcd/gateway/gateway_routes.h: maps each path of the JSON gateway to a gRPC method (behaviour reference §10.3).
#pragma once

#include <span>
#include <string>
#include <string_view>

#include <google/protobuf/descriptor.h>

namespace etcd {

struct GatewayRoute {
  std::string_view path;          // below /v3
  std::string_view method;        // `etcdserverpb.KV.Range`
  bool waits_for_others = false;  // for as long as they like
};
std::span<const GatewayRoute> gateway_routes();

struct GatewayMethod {
  std::string rpc_path;  // `/etcdserverpb.KV/Range`
  const google::protobuf::MethodDescriptor* descriptor = nullptr;
  bool waits_for_others = false;
  bool is_stream() const { return descriptor->client_streaming() || descriptor->server_streaming(); }
};
// Requires: one of gateway_routes().
GatewayMethod method_of(const GatewayRoute& route);

}  // namespace etcd
