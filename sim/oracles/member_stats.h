// sim/oracles/member_stats.h: what a member says of itself at an instant, for StabilityOracle.
#pragma once

#include <map>
#include <string>

namespace sim {

struct MemberStats {
  std::map<std::string, double> trouble;  // what only grows, and only when something is wrong
  std::map<std::string, double> held;     // for clients: nothing of it stays when they have gone
};

}  // namespace sim
