// sim/etcd/discovery/newcomers.h: processes that find their cluster in the register of a simulated one, as new members do
// (core/etcd/discovery/register_client.h), and what they must agree on.
//
//   join 3 2     the token t3, for a cluster of two
//
// More may come than there is room for. All that are let in have to be told of the same members, as many as the size says, and themselves
// among them; who is turned away must not be one of those.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/etcd/discovery/cluster_finder.h"
#include "sim/etcd/application/application.h"
#include "sim/plan/plan.h"

namespace sim::etcd {

struct JoinJob {
  std::uint32_t token = 0;
  std::size_t size = 0;
};
std::optional<JoinJob> parse_join(const std::string& text);

// What came of each token.
class FoundClusters {
 public:
  // Each says what is wrong, or nothing.
  std::string on_found(const JoinJob& job, const std::string& name, const std::vector<::etcd::InitialMember>& members);
  std::string on_turned_away(const JoinJob& job, const std::string& name);

 private:
  struct Cluster {
    std::vector<std::string> members;  // as the first was told; empty: nobody was
    std::set<std::string> turned_away = {};
  };
  std::map<std::uint32_t, Cluster> clusters_;  // by token
};

// The scenario `discovery`.
std::unique_ptr<Scenario> make_discovery();

}  // namespace sim::etcd
