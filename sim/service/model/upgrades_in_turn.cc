#include "sim/service/model/upgrades_in_turn.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <vector>

#include "sim/service/model/migration_check.h"

namespace sim::service::inline lockstep_internal {

namespace {

constexpr int kUpgradeStepsMax = 10'000;

// The two variants differ in all that a handler sees in `at`, apart from the version, and in the order of tasks.
class UpgradeInTurn {
 public:
  UpgradeInTurn(const Workload& workload, Tables tables, Moment moment, TaskNames begun, bool is_variant)
      : service_(workload.make_service()),
        tables_(std::move(tables)),
        moment_(std::move(moment)),
        begun_(std::move(begun)),
        is_variant_(is_variant) {}

  // Returns nullopt if a handler fails, or waits for ever.
  std::optional<Tables> run() {
    for (; finish_tasks(); ++moment_.version) {
      if (moment_.version == definition_.version) return std::move(tables_);
      for (const lockstep::detail::Hook* const hook : hooks_in_order(definition_)) {
        if (hook->version == moment_.version + 1) hooks_.push_back(hook);
      }
    }
    return std::nullopt;
  }

 private:
  // Returns false, and changes nothing, unless the handler succeeds.
  bool perform(const std::function<void(lockstep::Write&)>& handler) {
    const lockstep::Duration pause = is_variant_ ? std::chrono::seconds(100'003) : std::chrono::milliseconds(1);
    moment_.index += is_variant_ ? 1009 : 1;
    moment_.now += pause;
    moment_.wall_time += pause;
    moment_.origin += is_variant_ ? 1 : 0;
    const Execution execution = execute_uncalled(*service_, tables_, moment_, handler);
    if (execution.answer.code != 0 || execution.waits_for) return false;
    apply_changes(execution.changes, tables_);
    begun_.insert(execution.timers.begin(), execution.timers.end());
    return true;
  }

  std::vector<std::pair<const lockstep::detail::TableDefinition*, std::string>> pending_tasks() {
    std::vector<std::pair<const lockstep::detail::TableDefinition*, std::string>> tasks;
    for (const lockstep::detail::TableDefinition& table : definition_.tables) {
      const MigrationDefinition* const migration = migration_of_task(definition_, table.name);
      if (!table.has_tasks || table.dropped_since <= moment_.version || (migration != nullptr && is_abandoned(definition_, *migration)))
        continue;
      for (const auto& row : tables_[table.name]) {
        if (table.is_internal || begun_.contains({table.name, row.first})) tasks.emplace_back(&table, row.first);
      }
    }
    if (is_variant_) std::ranges::reverse(tasks);
    return tasks;
  }

  bool finish_tasks() {
    for (int steps = 0; steps < kUpgradeStepsMax; ++steps) {
      while (!hooks_.empty() && perform(hooks_.front()->run)) hooks_.erase(hooks_.begin());
      const auto tasks = pending_tasks();
      if (tasks.empty()) return hooks_.empty();

      bool has_progress = false;
      for (const auto& task : tasks) {
        auto row = tables_[task.first->name].extract(task.second);
        if (row && perform([&task](lockstep::Write& at) { task.first->on_timer(at, task.second); })) has_progress = true;
        else tables_[task.first->name].insert(std::move(row));
      }
      if (!has_progress) break;
    }
    return false;
  }

  const std::unique_ptr<lockstep::Service> service_;
  const Definition& definition_ = lockstep::detail::definition_of(*service_);
  Tables tables_;
  Moment moment_;
  TaskNames begun_;
  const bool is_variant_;
  std::vector<const lockstep::detail::Hook*> hooks_;  // those of the current version that have not run
};

}  // namespace

Tables rows_after_upgrades_in_turn(const Workload& workload, const Tables& backup, const Moment& moment, const TaskNames& begun) {
  std::optional<Tables> one = UpgradeInTurn(workload, backup, moment, begun, false).run();
  std::optional<Tables> other = UpgradeInTurn(workload, backup, moment, begun, true).run();
  Tables same;
  if (!one || !other) return same;
  for (const lockstep::detail::TableDefinition& table : workload.definition().tables) {
    if (table.is_internal || table.dropped_since <= workload.definition().version) continue;
    if ((*one)[table.name] == (*other)[table.name]) same[table.name] = std::move((*one)[table.name]);
  }
  return same;
}

}  // namespace sim::service
