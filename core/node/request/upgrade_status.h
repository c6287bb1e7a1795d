// core/node/request/upgrade_status.h: how far this member's build is ahead of its cluster (cluster/upgrade_service.h).
#pragma once

#include "core/api/upgrade.pb.h"
#include "core/node/request/context.h"
#include "core/node/request/running_application.h"

namespace node::inline lockstep_internal {

inline lockstep::UpgradeStatus upgrade_status(const Context& context) {
  lockstep::UpgradeStatus status;
  status.set_member_id(context.machine.member().value());
  status.set_level(to_number(context.machine.members().level()));
  status.set_supported_level(to_number(context.config.understood_level));
  status.set_is_manual(context.config.finalizes_manually);
  status.set_awaits_operator(context.awaits_finalization() && status.level() < status.supported_level());
  if (context.application != nullptr) context.application->add_upgrade_status(status);
  return status;
}

}  // namespace node
