// sim/oracles/idle_stats.h: extracts the error counters and the resources held for clients from a member's metrics.
#pragma once

#include <string_view>

#include "sim/oracles/member_stats.h"

namespace sim::inline lockstep_internal {

// `page` is the body of /metrics.
MemberStats idle_stats(std::string_view page);

}  // namespace sim
