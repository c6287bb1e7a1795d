#include "core/node/cluster/upgrade_service.h"

#include "core/node/request/upgrade_status.h"

namespace node::inline lockstep_internal {

void UpgradeService::add_to(rpc::Server& server) {
  server.add_unary("/lockstep.Upgrades/Status", status_);
  server.add_unary("/lockstep.Upgrades/Finalize", finalize_);
}

void UpgradeService::respond(Context& context, rpc::UnaryCall& call, const lockstep::UpgradeStatusRequest& /*request*/) {
  call.respond(upgrade_status(context).SerializeAsString());
}

void UpgradeService::respond(Context& context, rpc::UnaryCall& call, const lockstep::FinalizeRequest& request) {
  const lockstep::UpgradeStatus before = upgrade_status(context);
  if (request.supported_level() != before.supported_level() || request.schema_hash() != before.schema_hash()) {
    return call.fail({rpc::StatusCode::failed_precondition, "this member runs another build than the one that is to be finalized"});
  }
  context.is_finalized = true;
  if (before.awaits_operator()) context.world.observer.log(io::Level::info, "an operator has finalized the upgrade");
  call.respond(upgrade_status(context).SerializeAsString());
}

}  // namespace node
