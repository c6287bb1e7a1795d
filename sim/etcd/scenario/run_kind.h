// sim/etcd/scenario/run_kind.h: whether a run of etcd is a long swarm or a short drill (sim/plan/leader_faults.h), and what follows from that.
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

  // Sets faults_until and duration. `swarm`: how long the faults of a run last that is no drill. A drill lasts `more` longer than usual.
  void set_times(base::Duration swarm, base::Duration calm, Plan& plan, base::Duration more = {}) const;
  // Requires: is_leader_fault_run(), and the sizes are drawn. A group gets a short election timeout, so that many rounds fit.
  void draw_leader_faults(Plan& plan) const;
  // `operations`: those of a swarm. A drill has fewer, mostly at its faults, which have to be drawn.
  void draw_workload(std::uint32_t operations, base::Duration last, Plan& plan) const;

 private:
  io::sim::Decisions& decisions_;
  const bool is_leader_fault_run_;
};

}  // namespace sim::etcd
