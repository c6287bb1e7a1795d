// sim/node/scenario/run_kind.h: decides whether a run is a long swarm run or a short leader-fault run (sim/plan/leader_faults.h).
//
// The choice determines the run's duration, faults and workload.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "core/base/time.h"
#include "io/sim/decisions.h"
#include "sim/plan/leader_faults.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

// Mostly up to `few_max` busy clients, and sometimes many that do little. When a leader is cut off, its clients wait until they time out. So
// only a client that was idle then can write to the new leader while others still use the old one.
std::uint32_t draw_client_count(io::sim::Decisions& decisions, std::uint32_t few_max);

// How many operations the clients of a usual run have together.
inline constexpr std::uint32_t kOperationsPerRun = 1600;
// A run has this many operations if its members are slow because they often wait for their stores.
inline constexpr std::uint32_t kOperationsPerSlowRun = 600;

// Each client sends its last requests this long after the faults have ended. They must get a response.
inline constexpr base::Duration kLastRequestsAfter = std::chrono::seconds(10);

struct WorkloadTimes {
  // Drawn operations end with the faults, or later. If later, they do not move the leadership, whose target may be broken for good.
  base::Duration until{};
  // The time of the last operations, which are the same in all runs, except for a compaction in some seeds.
  base::Duration last{};
  std::vector<Period> periods = {};  // in which clients ask; none: they follow their habits
  base::Duration volleys_every{};    // all clients ask within two milliseconds, this often; zero: at any time
};

// The application adds its main clients' operations, about so many, and may add sizes. The plan has all sizes of the node. It has its faults
// too, except for a swarm run that changes the membership.
using DrawWorkload = std::function<void(std::uint32_t operations, const WorkloadTimes& times, Plan& plan)>;

class RunKind {
 public:
  // A focused plan is a leader-fault run, and shorter still.
  RunKind(io::sim::Decisions& decisions, const Plan& plan);

  bool is_leader_fault_run() const { return is_leader_fault_run_; }

  // Sets faults_until and duration. `swarm` is how long the faults of a swarm run last. `more` extends a leader-fault run.
  void set_times(base::Duration swarm, base::Duration calm, Plan& plan, base::Duration more = {}) const;
  // Requires: is_leader_fault_run(), and the sizes are drawn. Gives a cluster a short election timeout, so that many rounds fit.
  void draw_leader_faults(Plan& plan) const;
  // `operations` is the count for a swarm run. A leader-fault run has fewer, mostly timed at its faults, which must already be drawn.
  void draw_workload(const DrawWorkload& draw, std::uint32_t operations, Plan& plan) const;

 private:
  io::sim::Decisions& decisions_;
  const bool is_leader_fault_run_;
};

}  // namespace sim
