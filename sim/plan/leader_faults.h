// sim/plan/leader_faults.h: leader-fault runs, which repeat a few kinds of faults in sequence and omit the rest.
//
// The faults of a swarm run (swarm.h) occur at random times. Many hit a member that is already down or a cluster without a leader, and few
// hit the leader. Most bugs need a healthy cluster that loses its leader while clients are busy. A leader-fault run produces that a dozen
// times, at half the cost.
#pragma once

#include <chrono>
#include <vector>

#include "core/base/time.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

inline constexpr base::Duration kLeaderFaultsFor = std::chrono::seconds(25);

// Returns true for two seeds of three.
bool is_leader_fault_run(io::sim::Decisions& decisions);

// Replaces draw_faults(), draw_more_faults() and draw_damage(), and corrupts no disk. A round lasts a few `election_timeout`s, even for a
// single member. Requires: members, clients and faults_until are set, and the plan has no faults yet.
void draw_leader_faults(io::sim::Decisions& decisions, base::Duration election_timeout, Plan& plan);

struct Period {
  base::Duration from{};
  base::Duration to{};
};

// The periods in which a request runs into a fault: just before the fault, and from the earliest election until the fault has healed. No
// period is empty, and none ends after faults_until.
std::vector<Period> critical_periods(const Plan& plan, base::Duration election_timeout);

}  // namespace sim
