// sim/node/scenario/shapes.h: draws the members, times, sizes and faults of the scenarios that every application has.
//
// Each function fills a plan that has only its scenario's name and its seed. The application then appends its other clients.
#pragma once

#include "io/sim/decisions.h"
#include "sim/node/scenario/run_kind.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

// One member, which crashes while its disk fails and its links break.
void draw_single(io::sim::Decisions& decisions, const DrawWorkload& workload, Plan& plan);
// Draws a run like that of draw_single(), in which many bits also flip in the store's -wal. The member may refuse its files.
void draw_rot(io::sim::Decisions& decisions, const DrawWorkload& workload, Plan& plan);
// One to seven members, some of them learners or of an older version. A minority may stay broken after the faults.
void draw_cluster(io::sim::Decisions& decisions, const DrawWorkload& workload, Plan& plan);
// A cluster with spare machines, and one or two operators that change its membership.
void draw_membership(io::sim::Decisions& decisions, const DrawWorkload& workload, Plan& plan);
// Members that scrub their stores. In one seed of three a bit flips in the store of a minority, and no other fault occurs.
void draw_checks(io::sim::Decisions& decisions, const DrawWorkload& workload, Plan& plan);
// Members that repair themselves. Under all other faults, one disk after the other is corrupted or lost.
void draw_repair(io::sim::Decisions& decisions, const DrawWorkload& workload, Plan& plan);
// A steady load, and a few single faults with long rests between them (sim/plan/sparse_faults.h).
void draw_sparse(io::sim::Decisions& decisions, const DrawWorkload& workload, Plan& plan);

// `cluster`, or in one seed of four `membership`, with members that restart themselves to renew their flight recordings.
void draw_renewal(io::sim::Decisions& decisions, const DrawWorkload& workload, Plan& plan);

// Adds the disk faults of `repair`. Each member in turn gets one to three faults. They wait for each other (sim/repair_run.h).
void draw_damage_in_turn(io::sim::Decisions& decisions, Plan& plan);

}  // namespace sim
