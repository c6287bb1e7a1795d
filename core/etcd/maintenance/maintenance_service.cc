#include "core/etcd/maintenance/maintenance_service.h"

#include <string>

namespace etcd::inline lockstep_internal {

void MaintenanceService::add_to(rpc::Server& server) {
  server.add_unary("/etcdserverpb.Maintenance/Defragment", defragment_);
  server.add_unary("/etcdserverpb.Maintenance/Hash", hash_);
  server.add_unary("/etcdserverpb.Maintenance/HashKV", hash_kv_);
  server.add_unary("/etcdserverpb.Maintenance/Downgrade", downgrade_);
}

void MaintenanceService::HashKv::serve(rpc::UnaryCall& call, etcdserverpb::HashKVRequest& request) {
  operations_.take(context_, slices_, operations_).start(call, request);
}

}  // namespace etcd
