// sim/plan/sparse_faults.h: a few single faults, each after the cluster has settled from the one before.
//
// In other runs almost every moment has a fault that could explain a stall or an election. Here most have none, and many faults hit only a
// minority. So the oracles of needless recovery and of steady progress can judge most of the run.
#pragma once

#include "core/base/time.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

// Requires: members and faults_until are set, and the plan has no faults yet.
void draw_sparse_faults(io::sim::Decisions& decisions, base::Duration election_timeout, Plan& plan);

}  // namespace sim
