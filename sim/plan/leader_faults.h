// sim/plan/leader_faults.h: runs that repeat a few kinds of faults, one after the other, and leave the rest out.
//
// The faults of a swarm (swarm.h) fall anywhere. Many strike a member that is down already, or a group without a leader, and few strike the
// leader. Most mistakes need a healthy group that loses its leader while clients are busy. A drill has that a dozen times, at half the cost.
#pragma once

#include <chrono>
#include <vector>

#include "core/base/time.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim {

inline constexpr base::Duration kLeaderFaultsFor = std::chrono::seconds(25);

// Two seeds of three are.
bool is_leader_fault_run(io::sim::Decisions& decisions);

// Takes the place of draw_faults(), draw_more_faults() and draw_damage(). No disk is spoilt. A round lasts a few `election_timeout`s, also
// for a single member. Requires: members, clients and faults_until are set, and the plan has no faults yet.
void draw_leader_faults(io::sim::Decisions& decisions, base::Duration election_timeout, Plan& plan);

struct Period {
  base::Duration from{};
  base::Duration to{};
};

// When a request meets a fault of the plan: right before it strikes, and from the earliest election until it has healed.
// None is empty, and none ends behind faults_until.
std::vector<Period> critical_periods(const Plan& plan, base::Duration election_timeout);

}  // namespace sim
