// sim/plan/swarm.h: draws the faults of a swarm run.
//
// Each seed draws a subset of the fault kinds and a rate for each. Some runs therefore have many faults of one kind and none of the others,
// which exposes bugs that a fixed mix would hide (Groce et al., "Swarm testing", 2012).
#pragma once

#include <cstdint>
#include <vector>

#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

// `within`: draw_faults() corrupts no disk, so all durable data stays intact and every member must recover. `beyond`: many bits flip in the
// store's first files.
enum class Budget : std::uint8_t { within, beyond };

// Fills plan.rates, plan.actions, plan.turn_cost, and for a cluster plan.broken. Requires: members, clients and faults_until are set.
void draw_faults(io::sim::Decisions& decisions, Budget budget, Plan& plan);

// Adds further faults in half of the seeds, each kind with probability 1/2: suspended machines, graceful shutdowns, links on which only one
// side can connect, file descriptor exhaustion, and starts on a full disk. The rest of the plan does not change.
void draw_more_faults(io::sim::Decisions& decisions, Plan& plan);
bool has_more_faults(io::sim::Decisions& decisions);  // whether this seed has those faults

// In a quarter of the seeds with several machines, gives each machine a later version with probability 1/2 (plan.speaks_later).
void draw_versions(io::sim::Decisions& decisions, Plan& plan);

// Adds disk corruption to plan.actions, and changes nothing else. A little over a third of the seeds corrupt more members than a quorum can
// spare. Half of the others corrupt at most that many, which is none in a cluster of one or two. The guarantees of a run depend on the
// damage that actually occurs (`Ledger`), not on this plan.
void draw_damage(io::sim::Decisions& decisions, Plan& plan);

// Affects a quarter of the seeds that corrupt no other disk and can spare a voter. One member loses its disk and starts empty, usually
// while the others are down, and those restart in any order. Adds to plan.actions.
void draw_wiped_member(io::sim::Decisions& decisions, Plan& plan);

// Parts of draw_faults() that leader-fault runs (leader_faults.h) also use.
void draw_turn_cost(io::sim::Decisions& decisions, Plan& plan);
// Draws the members that stay broken after the faults end: often none, and often as many as a quorum can spare. Requires: a cluster.
void draw_broken(io::sim::Decisions& decisions, Plan& plan);
std::vector<std::uint32_t> all_others(const Plan& plan, std::uint32_t member);
void sort_by_time(std::vector<Action>& actions);

}  // namespace sim
