// sim/oracles/member_figures.h: what a member says of itself at an instant, for CalmOracle.
#pragma once

#include <map>
#include <string>

namespace sim {

struct MemberFigures {
  std::map<std::string, double> trouble;  // what only grows, and only when something is wrong
  std::map<std::string, double> held;     // for clients: nothing of it stays when they have gone
};

}  // namespace sim
