// sim/plan/swarm.h: a seed's own selection of what goes wrong.
//
// Each seed draws a subset of the fault kinds and a rate for each, so that some runs are calm in most ways and
// rough in one: combinations that a fixed mix would drown (Groce et al., "Swarm testing", 2012).
#pragma once

#include <cstdint>
#include <vector>

#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim {

// Within: draw_faults() spoils no disk, so every promise keeps its intact durable copies and a member must always come back. Beyond: bits
// of the store's first files rot, many of them.
enum class Budget : std::uint8_t { within, beyond };

// Fills plan.rates, plan.actions, plan.turn_cost, and for a group plan.broken. Requires: members, clients and faults_until are set.
void draw_faults(io::sim::Decisions& decisions, Budget budget, Plan& plan);

// What the simulator learned after the rest, in half of the seeds, each kind with even chances then: machines that are suspended, members
// that are stopped in good order, links on which only one side can make connections, processes that get no file descriptor, and starts on a
// full disk. Adds to the plan, and changes nothing that is there; so a seed that has none of it is what it was.
void draw_more_faults(io::sim::Decisions& decisions, Plan& plan);
bool has_more_faults(io::sim::Decisions& decisions);  // whether this seed is one of them, for who draws more of a scenario

// In a quarter of the seeds of several machines some, each with even chances, are of a later version: plan.speaks_later.
void draw_versions(io::sim::Decisions& decisions, Plan& plan);

// Then, if it is to: disks are spoilt, in a good third of the seeds of more members than a quorum can do without, and in half of the others
// of no more than that (which a group of one or two has not). Adds to plan.actions, and changes nothing that is there. What a run
// may demand follows from what it comes to (Ledger), not from this.
void draw_damage(io::sim::Decisions& decisions, Plan& plan);

// In a quarter of the seeds that spoil no disk otherwise and can do without a voter: one loses its disk and is started empty, mostly while
// the others are down, and they come back in any order. Adds to plan.actions.
void draw_wiped_member(io::sim::Decisions& decisions, Plan& plan);

// Parts of draw_faults(), which drills (leader_faults.h) have too.
void draw_turn_cost(io::sim::Decisions& decisions, Plan& plan);
// Who stays broken when the faults end: often nobody, often all whom a quorum can do without. Requires: a group.
void draw_broken(io::sim::Decisions& decisions, Plan& plan);
std::vector<std::uint32_t> all_others(const Plan& plan, std::uint32_t member);
void sort_by_time(std::vector<Action>& actions);

}  // namespace sim
