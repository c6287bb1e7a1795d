// sim/etcd/checks/round_requests.h: etcd's requests that every member must serve in the recovery phase.
#pragma once

#include <vector>

#include "sim/node/checks/round.h"

namespace sim::etcd::inline lockstep_internal {

// None of them changes anything, and most need a leader.
std::vector<RoundRequest> round_requests();

}  // namespace sim::etcd
