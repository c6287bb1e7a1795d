#include "core/node/ui/health_facts.h"

#include <nlohmann/json.hpp>
#include <string>

#include "core/node/request/quota.h"
#include "core/node/state/store_size.h"

namespace node::inline lockstep_internal {

nlohmann::json health_facts(const Context& context) {
  nlohmann::json page;
  page["has_leader"] = context.leadership.leader() != base::MemberId::none;
  page["store_bytes"] = store_size_in_use(context.machine.backend());
  page["quota_bytes"] = context.quota == nullptr ? 0 : context.quota->bytes();
  if (context.repairs != nullptr) {
    for (const RepairRecord& repair : context.repairs->records()) {
      if (is_recent(repair, context.world.clock.wall_now())) page["repairs"].push_back(to_text(repair.cause));
    }
  }
  nlohmann::json& reached = page["reached_members"] = nlohmann::json::array();
  for (const raft::Member& member : context.replica.configuration().members) {
    if (context.links != nullptr && context.links->active_since(member.id)) reached.push_back(std::to_string(member.id.value()));
  }
  return page;
}

}  // namespace node
