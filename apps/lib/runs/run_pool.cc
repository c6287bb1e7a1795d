#include "apps/lib/runs/run_pool.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/assert.h"

namespace runs::inline lockstep_internal {

namespace {

// Runs the batch in the child. The first run always happens, so a batch that has started has a result.
int run_seeds(const RunPool::Batch& batch, const ParentLink& parent) {
  for (std::uint64_t seed = batch.first;; seed += batch.step) {
    RunReport report = run_here(*batch.plans, batch.plans->draw_plan(seed), batch.twice, parent.turn_begun());
    report.seed = seed;  // an aimed plan may carry another
    parent.send(to_worker_line(report));
    if (batch.last - seed < batch.step || parent.should_stop()) return 0;
  }
}

}  // namespace

void RunPool::start(Batch batch) {
  ASSERT(batch.plans != nullptr);
  ASSERT(batch.first <= batch.last);
  Slot& slot = slots_.emplace_back();
  slot.batch = std::move(batch);
  start_child(slot);
}

void RunPool::start_child(Slot& slot) const {
  slot.reported_cpu_seconds = 0;
  slot.child =
      std::make_unique<ChildProcess>([&slot](const ParentLink& parent) { return run_seeds(slot.batch, parent); }, hang_seconds_, errors_);
}

void RunPool::start_task(const std::function<void()>& work, std::function<void(double)> on_end) {
  const auto work_in_child = [&work](const ParentLink&) {
    work();
    return 0;
  };
  Slot& slot = slots_.emplace_back();
  slot.on_task_end = std::move(on_end);
  slot.child = std::make_unique<ChildProcess>(work_in_child, 0, errors_);
}

void RunPool::finish_batches() {
  for (Slot& slot : slots_) {
    slot.is_finishing = true;
    slot.child->ask_to_stop();
  }
}

void RunPool::wait() {
  std::vector<ChildProcess*> children;
  for (const Slot& slot : slots_) children.push_back(slot.child.get());
  ChildProcess::poll(children);
  for (auto slot = slots_.begin(); slot != slots_.end();) slot = serve(*slot) ? std::next(slot) : slots_.erase(slot);
}

void RunPool::report(Slot& slot, const RunReport& report) {
  Batch& batch = slot.batch;
  ASSERT(report.seed == batch.first);
  slot.reported_cpu_seconds += report.cpu_seconds * (batch.twice ? 2 : 1);
  slot.has_reported_all = batch.last - batch.first < batch.step;
  batch.first += batch.step;
  batch.on_report(report);
}

bool RunPool::serve(Slot& slot) const {
  ChildProcess& child = *slot.child;
  while (const std::optional<std::string> line = child.take_line()) report(slot, from_json_line(*line));
  if (!child.has_ended()) return true;
  if (slot.batch.plans == nullptr) {
    slot.on_task_end(child.cpu_seconds());
    return false;
  }
  if (!child.result() && !slot.has_reported_all) {
    RunReport failed = report_of_failed(child, slot.batch.first);
    failed.cpu_seconds = std::max(0.0, child.cpu_seconds() - slot.reported_cpu_seconds);
    report(slot, failed);
    if (!slot.has_reported_all && !slot.is_finishing) {
      start_child(slot);
      return true;
    }
  }
  if (slot.batch.on_end) slot.batch.on_end();
  return false;
}

}  // namespace runs
