// sim/oracles/recovery_rules.h: the settings of a run's members from which the limits of needless recovery and steady progress follow.
#pragma once

#include <cstdint>

#include "core/base/time.h"

namespace sim::inline lockstep_internal {

struct RecoveryRules {
  base::Duration heartbeat_interval{};
  base::Duration election_timeout{};
  // A leader retains at least this much of its log for a follower that lags.
  std::uint64_t retained_entries = 0;
  std::uint64_t retained_bytes = 0;
  bool judges_clients = true;  // false if a client may rightly wait for other clients
  // How long a restarted member waits for the other members' hashes before it becomes ready. Zero if it does not compare them.
  base::Duration initial_check_timeout{};
  base::Duration request_timeout = std::chrono::seconds(7);  // after which a member gives up a write that was lost
  base::Duration group_commit_interval{};
};

}  // namespace sim
