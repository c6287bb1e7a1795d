#include "core/node/gateway/gateway_method.h"

#include "core/base/assert.h"

namespace node::inline lockstep_internal {

namespace {

constexpr GatewayRoute kAdminRoutes[] = {
    {"cluster/member/add", "etcdserverpb.Cluster.MemberAdd"},
    {"cluster/member/remove", "etcdserverpb.Cluster.MemberRemove"},
    {"cluster/member/update", "etcdserverpb.Cluster.MemberUpdate"},
    {"cluster/member/list", "etcdserverpb.Cluster.MemberList"},
    {"cluster/member/promote", "etcdserverpb.Cluster.MemberPromote"},
    {"maintenance/alarm", "etcdserverpb.Maintenance.Alarm"},
    {"maintenance/status", "etcdserverpb.Maintenance.Status"},
    {"maintenance/snapshot", "etcdserverpb.Maintenance.Snapshot"},
    {"maintenance/transfer-leadership", "etcdserverpb.Maintenance.MoveLeader"},
};

}  // namespace

std::span<const GatewayRoute> admin_routes() { return kAdminRoutes; }

GatewayMethod method_of(const GatewayRoute& route) {
  GatewayMethod method;
  method.descriptor = google::protobuf::DescriptorPool::generated_pool()->FindMethodByName(std::string(route.method));
  ASSERT(method.descriptor != nullptr);
  method.waits_for_others = route.waits_for_others;
  method.rpc_path = "/" + std::string(method.descriptor->service()->full_name()) + "/" + std::string(method.descriptor->name());
  return method;
}

}  // namespace node
