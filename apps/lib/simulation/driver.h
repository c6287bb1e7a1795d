// apps/lib/simulation/driver.h: runs a workload's actions against real members, and records the calls and the committed log.
#pragma once

#include <cstdint>
#include <string>

#include "apps/lib/simulation/history.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "lockstep/client.h"
#include "sim/service/model/workload.h"

namespace simulation::inline lockstep_internal {

struct DriveOptions {
  lockstep::Client::Options connection;
  std::string output;
  std::uint32_t clients = 0;
  std::uint64_t seed = 0;
  base::Duration duration{};
  base::Duration call_interval{};   // the least time between the calls of one client
  base::Duration settle_timeout{};  // for the cluster to respond again after the clients have finished
};

// Writes the history to the output while it grows. SIGINT and SIGTERM end the clients early.
base::Result<History> drive(const sim::service::Workload& workload, const DriveOptions& options);

}  // namespace simulation
