// The part of the reference (reference.h) that checks liveness at the end of a run.
#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>
#include <vector>

#include "sim/probes.h"
#include "sim/service/model/reference.h"

namespace sim::service::inline lockstep_internal {

namespace {

// Timers that set themselves again never end.
constexpr int kLastStepsMax = 2000;
constexpr int kLastDescriptionsMax = 12;

}  // namespace

void Reference::finish() {
  // The model's members cannot be restored, so it takes no part.
  auto present = std::tuple(tables_, moment, std::exchange(waiting_, {}), std::move(model_), settled_);
  last_descriptions_left_ = kLastDescriptionsMax;
  finish_fills();
  check_tasks_end();
  if (has_user_checks()) check_conditions();
  if (is_simulated_) check_outboxes_deliver();
  last_descriptions_left_.reset();
  std::tie(tables_, moment, waiting_, model_, settled_) = std::move(present);
}

void Reference::finish_work_before(std::uint32_t version) {
  for (const lockstep::detail::Drop& drop : workload_.definition().drops) {
    const lockstep::detail::TableDefinition* const table = find_table(workload_.definition(), drop.name);
    if (drop.since != version || table == nullptr) continue;
    const bool waits = !drop.discards_work && (table->on_timer || find_outbox(workload_.definition(), drop.name) != nullptr);
    for (int steps = 0; waits && steps < kLastStepsMax && !tables_[drop.name].empty() && run_next_background_step();) ++steps;
    check_tasks_end();
  }
}

void Reference::finish_fills() {
  const Definition& definition = workload_.definition();
  const auto finish_fill = [&](lockstep::detail::TableId state, lockstep::detail::TableId task) {
    while (find_row(tables_, definition.tables[state].name, "fill") && findings_.is_clean()) {
      moment.index += 2;
      if (fire(definition.tables[task].name, {}).has_thrown) break;
    }
  };
  for (const lockstep::detail::IndexDefinition& index : definition.indexes) finish_fill(index.state, index.fill);
  for (const lockstep::detail::MigrationDefinition& migration : definition.migrations) finish_fill(migration.state, migration.fill);
}

// Delivers one outbox request or fires one timer, whichever is due first. Returns false if there is neither.
bool Reference::run_next_background_step() {
  const std::optional<Timer> timer = first_timer();
  const std::optional<Request> request = timer && timer->deadline <= moment.now ? std::nullopt : next_request();
  if (!timer && !request) return false;
  const lockstep::Duration passed = request ? std::chrono::milliseconds(1) : std::max(timer->deadline, moment.now) - moment.now;
  moment.index += 2;
  moment.now += passed;
  moment.wall_time += passed;
  if (!request) fire(timer->table, timer->key);
  else if (const lockstep::Result<std::string> response = deliver(*request)) take_result(request->outbox, request->row, *response);
  return true;
}

void Reference::check_tasks_end() {
  const auto has_tasks = [this](const auto& table) {
    const lockstep::detail::TableDefinition* const definition = find_table(workload_.definition(), table.first);
    return definition != nullptr && definition->has_tasks && !table.second.empty();
  };
  for (int steps = 0; findings_.is_clean(); ++steps) {
    const auto running = std::find_if(tables_.begin(), tables_.end(), has_tasks);
    if (running == tables_.end()) return;
    if (steps == kLastStepsMax) {
      return findings_.safety(kTasks, "a task does not end, although the clients have stopped (" +
                                          row_name(workload_.definition(), running->first, running->second.begin()->first) +
                                          " still runs after " + std::to_string(kLastStepsMax) + " more steps)");
    }
    run_next_background_step();
  }
}

// A fake may mean to fail for ever, so this is only a warning.
void Reference::check_outboxes_deliver() {
  for (const lockstep::detail::Fake& fake : workload_.fakes) {
    for (const auto& [row, value] : tables_[fake.outbox]) {
      const Request request{fake.outbox, row, *lockstep::detail::decode_outbox_row(value)};
      const std::string& key = request.value.key;
      while (findings_.is_clean() && !fakes_.has_responded(key) && fakes_.call_count(key) < kFakeCallsMax)
        static_cast<void>(deliver(request));
      if (fakes_.has_responded(key) || !findings_.is_clean()) continue;
      counts_[std::string(kWarningPrefix) + "the outbox \"" + fake.outbox +
              "\" never delivers a request, because each attempt gives an error. Return a final refusal as a response. To get a failing "
              "run, add eventually() with the condition that the outbox is empty"] = 1;
      break;
    }
  }
}

void Reference::check_conditions() {
  std::vector<const lockstep::detail::Check*> open;
  for (const lockstep::detail::Check& check : workload_.checks) {
    if (check.kind == lockstep::detail::Check::Kind::eventually && (is_simulated_ || !check.uses_fakes)) open.push_back(&check);
  }
  for (int steps = 0; findings_.is_clean(); ++steps) {
    std::erase_if(open, [this](const lockstep::detail::Check* check) { return holds(*check); });
    if (open.empty()) return;
    if (steps == kLastStepsMax || !run_next_background_step()) break;
  }
  if (!findings_.is_clean()) return;
  Changes rows;
  for (const auto& [table, all] : tables_) {
    if (table.starts_with('$')) continue;
    for (const auto& [key, value] : all) rows.push_back({table, key, value});
  }
  const auto has_requests = [this](const lockstep::detail::OutboxDefinition& outbox) {
    return !tables_[workload_.definition().tables[outbox.table].name].empty();
  };
  std::string why = first_timer() ? std::to_string(kLastStepsMax) + " more timers have fired" : "no timer is left";
  if (std::any_of(workload_.definition().outboxes.begin(), workload_.definition().outboxes.end(), has_requests)) {
    why = "the fakes keep failing the remaining outbox requests";
  }
  // This does not depend on the cluster's recovery, so it is not a liveness verdict, which lost disks would excuse.
  findings_.safety(kConditions, "the condition \"" + open.front()->name +
                                    "\" does not become true, although the clients have stopped and " + why + " (" +
                                    (rows.empty() ? "no rows" : changes_text(workload_.definition(), rows)) + ")");
}

}  // namespace sim::service
