// sim/node/lineage/directory_member.h: the process of a member in the scenario `lineage`. It runs in its machine's current data directory.
#pragma once

#include <cstdint>
#include <memory>

#include "io/sim/node.h"
#include "sim/node/lineage/lineage_scenario.h"
#include "sim/node/lineage/site.h"

namespace sim::inline lockstep_internal {

// The process checks that the entries in its log come from its own history. It keeps its events from the Raft oracles, which know only one.
std::unique_ptr<io::sim::Program> start_directory_member(io::sim::Node& node, std::uint32_t machine, Site& site,
                                                         const LineageApplication& application, MemberHost& host);

}  // namespace sim
