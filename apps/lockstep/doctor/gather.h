// apps/lockstep/doctor/gather.h: asks a cluster, beginning with the addresses that somebody has typed.
//
// All are asked side by side. Whoever answers lists the members, and those that nobody has typed are asked, too. A dead address costs one
// timeout, and so does a second round of them.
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
  Timeouts patience;
};

// Fails where the operator interrupts, or the files for TLS are no good.
base::Result<ClusterFacts> gather(const GatherOptions& question);

}  // namespace lockstep
