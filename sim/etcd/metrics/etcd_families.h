// sim/etcd/metrics/etcd_families.h: the metrics that dashboards and alerts for etcd expect of every member.
#pragma once

#include <string_view>

namespace sim::etcd::inline lockstep_internal {

// Returns the first such family that `page` lacks, or an empty string.
std::string_view missing_family(std::string_view page);

}  // namespace sim::etcd
