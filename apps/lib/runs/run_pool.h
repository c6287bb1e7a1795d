// apps/lib/runs/run_pool.h: batches of runs, and other work, in child processes that run side by side.
//
// Each batch has a process of its own. If a run crashes or hangs, that is its report, and another process continues the batch. The
// callbacks run in the parent, inside wait(), and must not start anything.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>

#include "apps/lib/runs/child_process.h"
#include "apps/lib/runs/isolated_run.h"

namespace runs::inline lockstep_internal {

class RunPool {
 public:
  struct Batch {
    const sim::Scenario* plans = nullptr;  // outlives the batch
    // The seeds are first, first + step, and so on, up to and including `last`.
    std::uint64_t first = 1;
    std::uint64_t last = 1;
    std::uint64_t step = 1;
    bool twice = false;
    std::function<void(const RunReport&)> on_report = {};
    std::function<void()> on_end = {};  // may be empty
  };

  RunPool(double hang_seconds, Stderr errors) : hang_seconds_(hang_seconds), errors_(errors) {}

  void start(Batch batch);
  // Calls `work` in a child that no watchdog ends. `on_end` receives its CPU time.
  void start_task(const std::function<void()>& work, std::function<void(double)> on_end);
  // The number of batches and tasks that have not ended.
  std::size_t size() const { return slots_.size(); }
  // Delivers what has happened. It waits at most a quarter of a second for that.
  void wait();
  // Each batch ends after its current run. That run is not killed, because it may be one that hangs.
  void finish_batches();

 private:
  struct Slot {
    Batch batch;  // `first` is the next seed to be reported; no plans for a task
    std::function<void(double)> on_task_end;
    std::unique_ptr<ChildProcess> child;
    bool is_finishing = false;
    bool has_reported_all = false;
    double reported_cpu_seconds = 0;  // the CPU time that this child has reported
  };

  void start_child(Slot& slot) const;
  static void report(Slot& slot, const RunReport& report);
  // Returns false when the slot is done.
  bool serve(Slot& slot) const;

  const double hang_seconds_;
  const Stderr errors_;
  std::list<Slot> slots_;
};

}  // namespace runs
