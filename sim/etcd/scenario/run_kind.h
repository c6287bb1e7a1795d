// sim/etcd/scenario/run_kind.h: decides whether an etcd run is a long swarm run or a short leader-fault run (sim/plan/leader_faults.h).
//
// The choice determines the run's duration, faults and workload.
#pragma once

#include <cstdint>

#include "core/base/time.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::etcd {

class RunKind {
 public:
  explicit RunKind(io::sim::Decisions& decisions);

  bool is_leader_fault_run() const { return is_leader_fault_run_; }

  // Sets faults_until and duration. `swarm` is how long the faults of a swarm run last. `more` extends a leader-fault run.
  void set_times(base::Duration swarm, base::Duration calm, Plan& plan, base::Duration more = {}) const;
  // Requires: is_leader_fault_run(), and the sizes are drawn. Gives a cluster a short election timeout, so that many rounds fit.
  void draw_leader_faults(Plan& plan) const;
  // `operations` is the count for a swarm run. A leader-fault run has fewer, mostly timed at its faults, which must already be drawn.
  void draw_workload(std::uint32_t operations, base::Duration last, Plan& plan) const;

 private:
  io::sim::Decisions& decisions_;
  const bool is_leader_fault_run_;
};

}  // namespace sim::etcd
