// sim/oracles/member_stats.h: a snapshot of a member's counters and gauges, for StabilityOracle.
#pragma once

#include <map>
#include <string>

namespace sim::inline lockstep_internal {

struct MemberStats {
  std::map<std::string, double> trouble;  // counters that only grow when something is wrong
  std::map<std::string, double> held;     // resources held for clients; zero once all clients have disconnected
};

}  // namespace sim
