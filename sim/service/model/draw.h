// sim/service/model/draw.h: draws the lines of a service's clients from its weighted actions.
#pragma once

#include <chrono>
#include <cstdint>
#include <vector>

#include "core/base/time.h"
#include "io/sim/decisions.h"
#include "sim/plan/leader_faults.h"
#include "sim/plan/plan.h"
#include "sim/service/model/line.h"
#include "sim/service/model/workload.h"

namespace sim::service::inline lockstep_internal {

// The line with this number of a client, for any member and with a timeout of 20 ms to 6 s. Each seed has its own mix of actions: it scales
// the weights, omits some actions, and may give each client another mix (swarm testing, see sim/plan/swarm.h).
Line draw_line(const Workload& workload, io::sim::Decisions& decisions, std::uint32_t client, std::uint32_t number);

// In half of the seeds with three or more members, extends the faults by ten seconds. One member misses the last three of them, and then
// needs a snapshot while calls wait on it. Call it after the other faults are drawn, and before any lines.
void draw_last_pause(io::sim::Decisions& decisions, Plan& plan);

// Adds the lines of the clients 0 to plan.clients - 1. Most lines fall into `periods`, if there are any. Requires: the plan has its
// members, faults and duration, and no lines yet.
void draw_workload(const Workload& workload, io::sim::Decisions& decisions, const std::vector<Period>& periods, Plan& plan);

// Appends a client for each action, which runs it once after the faults. So every method that the workload calls must respond.
void add_last_actions(const Workload& workload, io::sim::Decisions& decisions, Plan& plan);

// In a third of the seeds, appends a client that waits and one that writes, long after the faults. Only then is every wait judged.
void add_unhindered_waits(const Workload& workload, io::sim::Decisions& decisions, Plan& plan);

// If the plan schedules an upgrade, appends a client that fills the tables and starts work just before it.
void add_actions_before_upgrade(const Workload& workload, io::sim::Decisions& decisions, Plan& plan);

}  // namespace sim::service
