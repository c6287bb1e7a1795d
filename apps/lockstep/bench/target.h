// apps/lockstep/bench/target.h: a server under test, and what is sent to it.
#pragma once

#include <memory>
#include <string>

#include "apps/lockstep/bench/lease_report.h"
#include "apps/lockstep/bench/load.h"
#include "apps/lockstep/bench/options.h"
#include "apps/lockstep/bench/report.h"
#include "apps/lockstep/bench/run.h"
#include "apps/lockstep/bench/watch_report.h"
#include "apps/lockstep/client/server_process.h"
#include "core/base/result.h"

namespace lockstep {

class Target {
 public:
  // `world` and `options` outlive it.
  Target(BenchWorld& world, const BenchOptions& options, const TargetOptions& target);

  // Starts it, fills it, and brings it into the state in which it may be measured.
  base::Status prepare();
  // The `round`th run, which adds itself to the report of its load, and its line.
  base::Status measure(unsigned round);
  std::string line() const;

  // Each from a start with no data to a stop. Requires: is_started_here().
  base::Result<IdleMemory> idle_memory();
  base::Result<Footprint> footprint();

  bool is_started_here() const { return process_ != nullptr; }

  std::string name;  // program, or address
  TargetReport report;
  WatchReport watch_report;
  LeaseReport lease_report;

 private:
  base::Status start();
  base::Status restart();
  base::Result<RunResult> fill();
  base::Status warm_up();

  base::Status look_at_watchers(IdleProbe& look);
  base::Status look_at_leases(IdleProbe& look);

  RunPlan run_plan(unsigned round) const;
  WatchPlan watch_plan(unsigned round) const;
  LeasePlan lease_plan() const;
  base::Status measure_load(unsigned round);
  base::Status measure_watch(unsigned round);
  base::Status measure_leases();

  BenchWorld& world_;
  const BenchOptions& options_;
  Load load_;
  std::unique_ptr<ServerProcess> process_;  // null: it runs already
  io::Address address_;
  int pid_;
};

}  // namespace lockstep
