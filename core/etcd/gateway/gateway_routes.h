// core/etcd/gateway/gateway_routes.h: maps each path of the JSON gateway to a gRPC method (behaviour reference §10.3).
#pragma once

#include <span>

#include "core/node/gateway/gateway_method.h"

namespace etcd::inline lockstep_internal {

std::span<const node::GatewayRoute> gateway_routes();

}  // namespace etcd
