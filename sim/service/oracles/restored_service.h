// sim/service/oracles/restored_service.h: the life of a service after a restore, in a world of its own (sim/node/backup/restored_cluster.h).
//
// The members run the newest release with all its handlers, and the reference goes on from the backup with their log. The outside systems
// are down. The cluster must hold its work until the operator releases it, keep its version until the operator finalizes, and repeat no
// `at.index`. A backup of an earlier version must get the rows of upgrades in turn (upgrades_in_turn.h).
//
// In the scenario `life` a member loses power, or the first hook or timer crashes. A second restore then follows under running streams, each
// of which must fail.
#pragma once

#include <string>

#include "sim/service/oracles/oracle.h"

namespace sim::service::inline lockstep_internal {

struct ServiceBackup {
  const Plan& plan;
  const Workload& workload;
  const ServiceOracle& oracle;  // the oracle of the cluster that it comes from
  const std::string& bytes;
  base::LogIndex applied;
  std::uint64_t version = 0;
  std::uint32_t level = 0;  // the feature level at which a restore begins
  Counts& counts;
};

// Returns what is wrong, or an empty string. The reference's oracles report to `findings`.
std::string fault_when_restored(const ServiceBackup& backup, Findings& findings);

}  // namespace sim::service
