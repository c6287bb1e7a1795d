// apps/lockstep/doctor/gather.h: collects the facts about a cluster, starting from the endpoints that the operator gave.
//
// All endpoints are probed concurrently. Each response lists the members, and their client URLs are then probed too. Dead endpoints cost
// one timeout among the given endpoints and one more among the discovered ones.
#pragma once

#include <string>
#include <vector>

#include "apps/lockstep/client/login.h"
#include "apps/lockstep/doctor/facts.h"
#include "apps/lockstep/doctor/probe.h"
#include "core/base/result.h"
#include "io/network.h"
#include "io/real/tls/settings.h"

namespace lockstep {

struct GatherOptions {
  std::vector<io::Address> endpoints;
  io::real::tls::Settings tls;
  User user;
  Timeouts timeouts;
  std::string token = {};  // used if there is no user
};

// Fails if the operator interrupts it or the TLS files are invalid.
base::Result<ClusterFacts> gather(const GatherOptions& options);

}  // namespace lockstep
