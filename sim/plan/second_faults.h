// sim/plan/second_faults.h: faults that strike during a step of a self-repair.
//
// A second fault is an action that is aimed at an event such as `during_repair_store_fenced`. Unlike other aimed faults
// (sim/aimed_faults.h), each is independent of the rest of the plan, counts occurrences from the start of the run, and may corrupt a disk.
// Besides the steps there is `during_repair_disk_fault`: a disk has just been corrupted, and its member has not noticed yet.
#pragma once

#include <string_view>

#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

inline constexpr std::string_view kSecondFaultPrefix = "during_";

bool is_second_fault(const Action& action);

// Adds crashes, full disks and damage at some occurrences of each step. Requires: the plan's members repair themselves.
void draw_second_faults(io::sim::Decisions& decisions, Plan& plan);

}  // namespace sim
