// sim/etcd/metrics/rest_figures.h: of a member's metrics, those that tell of trouble, and of what it holds for others.
#pragma once

#include <string_view>

#include "sim/oracles/member_figures.h"

namespace sim::etcd {

// `page`: as /metrics has it.
MemberFigures rest_figures(std::string_view page);

}  // namespace sim::etcd
