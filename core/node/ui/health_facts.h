// core/node/ui/health_facts.h: the part of /ui/figures from which verdict.js judges the health of any member.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "core/node/request/context.h"

namespace node::inline lockstep_internal {

// Returns an object that reveals nothing beyond /metrics.
nlohmann::json health_facts(const Context& context);

}  // namespace node
