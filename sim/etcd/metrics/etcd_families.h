// sim/etcd/metrics/etcd_families.h: the metrics that dashboards and alerts for etcd expect of every member.
#pragma once

#include <string_view>

namespace sim::etcd {

// The first one that this page lacks; empty: it has all.
std::string_view missing_family(std::string_view page);

}  // namespace sim::etcd
