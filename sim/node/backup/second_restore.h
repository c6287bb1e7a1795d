// sim/node/backup/second_restore.h: restores a running cluster again with the same IDs, while its archiver and its clients keep running.
//
// The archive must then have both histories, and restore the end of each to a state that the members had.
#pragma once

#include <string>

#include "sim/node/backup/restored_cluster.h"
#include "sim/verdict.h"

namespace sim::inline lockstep_internal {

// Returns what is wrong, or an empty string. Requires: the cluster was restored from `backup`, and is ready.
std::string restore_again(RestoredCluster& cluster, const Restoration& backup, Findings& findings);

}  // namespace sim
