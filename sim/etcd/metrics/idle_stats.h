// sim/etcd/metrics/idle_stats.h: of a member's metrics, those that tell of trouble, and of what it holds for others.
#pragma once

#include <string_view>

#include "sim/oracles/member_stats.h"

namespace sim::etcd {

// `page`: as /metrics has it.
MemberStats idle_stats(std::string_view page);

}  // namespace sim::etcd
