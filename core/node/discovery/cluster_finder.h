// core/node/discovery/cluster_finder.h: the interface that finds the initial cluster when --initial-cluster is not given.
//
// Only a member without a WAL uses it. The daemon chooses the implementation: a discovery service (register_client.h) or DNS.
#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/node/config.h"

namespace node::inline lockstep_internal {

// Both fields replace the values of the corresponding flags.
struct FoundCluster {
  std::vector<InitialMember> members;  // this member is one of them, by its name
  std::string token;
};

class FoundClusterListener {
 public:
  // Is called once, on a turn of its own. An error ends the start of the member.
  virtual void on_cluster_found(base::Result<FoundCluster> found) = 0;

 protected:
  ~FoundClusterListener() = default;
};

class ClusterFinder {
 public:
  virtual ~ClusterFinder() = default;
  // Starts the search. Call it only once. `self` and `listener` outlive the search.
  virtual void find(const Config& self, FoundClusterListener& listener) = 0;
  // The listener hears nothing from now on. At any time.
  virtual void stop() = 0;
  // Is called instead of find() if the member has a WAL, which already names its cluster.
  virtual void pass_over() {}
};

}  // namespace node
