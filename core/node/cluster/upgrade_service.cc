#include "core/node/cluster/upgrade_service.h"

#include <optional>

#include "core/node/request/upgrade_status.h"

namespace node::inline lockstep_internal {

void UpgradeService::add_to(rpc::Server& server) {
  server.add_unary("/lockstep.Upgrades/Status", status_);
  server.add_unary("/lockstep.Upgrades/Finalize", finalize_);
}

void UpgradeService::respond(rpc::UnaryCall& call, const lockstep::UpgradeStatusRequest& request) {
  if (request.lists_members()) return operations_.take(context_, operations_).start(call, std::nullopt);
  call.respond(upgrade_status(context_).SerializeAsString());
}

void UpgradeService::respond(rpc::UnaryCall& call, const lockstep::FinalizeRequest& request) {
  operations_.take(context_, operations_).start(call, request);
}

}  // namespace node
