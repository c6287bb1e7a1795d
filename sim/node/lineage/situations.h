// sim/node/lineage/situations.h: what the operator does in the scenario `lineage`. All data directories get the same flags, and so the same IDs.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string_view>

#include "core/base/time.h"
#include "sim/node/lineage/site.h"

namespace sim::inline lockstep_internal {

// Traces store these numbers.
enum class Situation : std::uint8_t {
  restores_minority,  // while the majority keeps running
  restores_majority,  // one by one, and leaves the rest running
  restores_all,       // one by one, and then all or a minority once more from the same backup
  restores_unevenly,  // stops all members, and gives a minority another backup than the majority, or gives one side none
  reuses_token,       // empties all members, and later brings back the old data directory of one
  empties_first,      // the cluster has grown from one member, whose flags still list only itself; that one is emptied or restored
  forces_one,         // starts one member with --force-new-cluster while the others keep running
  loses_majority,     // all members but one lose their data while that one is down; it returns, and is forced
};
// The last one is only for an application that awaits founding.
constexpr std::uint64_t situation_count(bool awaits_founding) { return awaits_founding ? 8 : 7; }
std::string_view to_text(Situation situation);

// The operator begins with the changes at this time, and faults begin shortly before.
inline constexpr base::Duration kFirstChangeAt = std::chrono::seconds(4);

struct OperatorStep {
  base::Duration at;  // the earliest time
  // The step also waits until each member that must serve has acknowledged a few writes, which shows that it knows the others.
  bool awaits_service = false;
  std::function<void()> run = {};
};

// Gives the machines their first data directories, and returns the later steps in order. Machines that get none join through MemberAdd.
std::deque<OperatorStep> set_up_situation(Situation situation, Site& site);

}  // namespace sim
