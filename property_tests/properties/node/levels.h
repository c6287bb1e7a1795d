// property_tests/properties/node/levels.h: members of a test cluster that support different feature levels.
#pragma once

#include <algorithm>
#include <cstddef>

#include "core/api/upgrade.pb.h"
#include "core/etcd/testing/test_cluster.h"
#include "core/node/level_list.h"

namespace etcd::testing {

inline constexpr node::Level kPreviousLevel{node::to_number(node::kNewestLevel) - 1};

// All members serve at this level from their next start on, and support no higher one.
inline void run_at(TestCluster& cluster, node::Level level) {
  for (const auto& member : cluster.members) {
    member->config.understood_level = level;
    member->config.lowest_served_level = std::min(level, node::kFloorLevel);
  }
}

inline lockstep::UpgradeStatus upgrade_status_at(TestCluster& cluster, std::size_t member) {
  const auto response = cluster.call<lockstep::UpgradeStatus>(member, "/lockstep.Upgrades/Status", lockstep::UpgradeStatusRequest());
  REQUIRE(response.ok());
  return response.body;
}

inline node::Level level_at(TestCluster& cluster, std::size_t member) { return node::Level{upgrade_status_at(cluster, member).level()}; }

}  // namespace etcd::testing
