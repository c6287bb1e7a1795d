// sim/etcd/discovery/newcomers.h: processes that use a simulated cluster for discovery, and the oracle for their results.
//
// The processes run the same code as new members (core/node/discovery/register_client.h).
//
//   join 3 2     joins with the token t3, for a cluster of two
//
// More processes may arrive than the cluster has places. All admitted processes must discover the same member list, which has the
// configured size and includes them. A rejected process must not be on that list.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/node/discovery/cluster_finder.h"
#include "sim/etcd/application.h"
#include "sim/plan/plan.h"

namespace sim::etcd::inline lockstep_internal {

struct JoinJob {
  std::uint32_t token = 0;
  std::size_t size = 0;
};
std::optional<JoinJob> parse_join(const std::string& text);

// The discovery results for each token.
class FoundClusters {
 public:
  // Each method returns what is wrong, or an empty string.
  std::string on_found(const JoinJob& job, const std::string& name, const std::vector<node::InitialMember>& members);
  std::string on_turned_away(const JoinJob& job, const std::string& name);

 private:
  struct Cluster {
    std::vector<std::string> members;  // the first list that was discovered; empty until then
    std::set<std::string> turned_away = {};
  };
  std::map<std::uint32_t, Cluster> clusters_;  // by token
};

// The scenario `discovery`.
std::unique_ptr<Scenario> make_discovery();

}  // namespace sim::etcd
