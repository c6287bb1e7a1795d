#include "apps/lib/simulation/unit_run.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "apps/lib/simulation/system_watch.h"
#include "core/base/format.h"
#include "sim/probes.h"

namespace simulation::inline lockstep_internal {

UnitRun::~UnitRun() {
  for (const auto& [name, count] : counts_) {
    if (name.starts_with(sim::kWarningPrefix)) base::println(stderr, "{}", name);
  }
}

void UnitRun::fail(const std::string& why) const {
  lockstep::detail::fail_test(history_.empty() ? why : why + "\nThe last steps were:\n" + history());
}

void UnitRun::check_findings() const {
  if (!findings_.is_clean()) fail(findings_.verdict().oracle + ": " + findings_.verdict().message);
}

std::string UnitRun::history() const {
  std::string text;
  for (const std::string& step : history_) text += step;
  return text;
}

// --- releases -----------------------------------------------------------------------------------------

void UnitRun::upgrade(lockstep::ServiceFactory make_service) {
  constexpr std::size_t kHistoryStepsMax = 20;
  std::unique_ptr<lockstep::Service> outside = make_service();
  if (outside == nullptr) fail("the service's factory returned null");
  base::Result<sim::service::Workload> release = sim::service::Workload::for_unit_test(make_service, make_service_, watch_system);
  if (!release) fail(release.error().detail);
  make_service_ = std::move(make_service);
  outside_ = std::move(outside);

  auto next = std::make_unique<sim::service::Reference>(releases_.emplace_back(std::move(*release)), std::nullopt, findings_, counts_);
  const bool is_new = reference_ == nullptr;
  if (!is_new) next->take_state(*reference_);
  reference_ = std::move(next);
  reference_->report_to([this](const std::string& what, const std::vector<std::string>& changed) {
    if (history_.size() == kHistoryStepsMax) history_.pop_front();
    history_.push_back("  " + what + "\n");
    for (const std::string& row : changed) history_.back() += "      " + row + "\n";
  });

  set_time(now());
  const std::uint32_t from = is_new ? 0 : reference_->moment.version;
  for (const std::uint32_t stop : sim::service::version_stops(definition(), from, definition().version)) reach_version(stop);
  if (is_new) reference_->finish_fills();
  check_findings();
  for (WaitingCall& call : waiting_) call.is_woken = true;
  run_woken_calls();
}

void UnitRun::reach_version(std::uint32_t version) {
  reference_->finish_fills();
  for (const lockstep::detail::Drop& drop : definition().drops) {
    if (drop.since == version) prepare_drop(drop);
  }
  reference_->moment.version = version;
  reference_->take_dropped_tables();
  for (const lockstep::detail::Hook* const hook : hooks_in_order(definition())) {
    if (hook->version != version) continue;
    ++reference_->moment.index;
    reference_->run_hook(hook->name);
    check_findings();
  }
}

// A cluster waits for this work (core/service/state/drops.h).
void UnitRun::prepare_drop(const lockstep::detail::Drop& drop) {
  const lockstep::detail::TableDefinition* const table = sim::service::find_table(definition(), drop.name);
  if (table == nullptr || drop.discards_work) return;
  run_tasks(std::nullopt);
  const bool has_work = table->on_timer || find_outbox(definition(), drop.name) != nullptr;
  if (!has_work || rows_of(drop.name).empty()) return;
  fail("version " + std::to_string(drop.since) + " drops \"" + drop.name +
       "\", and would wait for its pending work; end that before upgrade(), or add discard_pending_work()");
}

// --- timers and tasks ---------------------------------------------------------------------------------

void UnitRun::set_time(lockstep::Time time) {
  reference_->moment.now = std::max(now(), time);
  reference_->moment.wall_time = sim::service::kFirstDate + now().time_since_epoch();
}

void UnitRun::fire(const std::string& table, const std::string& key) {
  ++reference_->moment.index;
  end_step(reference_->fire(table, key));
}

void UnitRun::advance(lockstep::Duration time) {
  if (time < lockstep::Duration() || time > std::chrono::years(200) - now().time_since_epoch()) {
    fail("advance() needs a duration that is not negative, and all of them must add up to at most 200 years");
  }
  const lockstep::Time end = now() + time;
  for (std::size_t at_one_time = 0;; ++at_one_time) {
    run_tasks(std::nullopt);
    const std::optional<sim::service::Reference::Timer> timer = reference_->first_timer();
    if (!timer || timer->deadline > end) return set_time(end);
    if (timer->deadline > now()) at_one_time = 0;
    if (at_one_time == kEndlessSteps) fail("the timers \"" + timer->table + "\" keep firing while no time passes; set a later deadline");
    set_time(timer->deadline);
    fire(timer->table, timer->key);
  }
}

// The one behind the last step's, or else the first.
std::optional<std::pair<std::string, std::string>> UnitRun::next_task() const {
  std::optional<std::pair<std::string, std::string>> first;
  for (const auto& [name, tasks] : reference_->tables()) {
    const lockstep::detail::TableDefinition* const table = sim::service::find_table(definition(), name);
    if (table == nullptr || !table->has_tasks || tasks.empty()) continue;
    if (!first) first.emplace(name, tasks.begin()->first);
    const auto next = name == last_task_.first ? tasks.upper_bound(last_task_.second) : tasks.begin();
    if (name >= last_task_.first && next != tasks.end()) return std::pair(name, next->first);
  }
  return first;
}

std::size_t UnitRun::run_tasks(std::optional<std::size_t> steps_max) {
  for (std::size_t steps = 0;; ++steps) {
    const std::optional<std::pair<std::string, std::string>> task = next_task();
    if (!task || steps == steps_max) return steps;
    if (!steps_max && steps == kEndlessSteps) {
      fail("the task " + sim::service::row_name(definition(), task->first, task->second) + " has not ended after " + std::to_string(steps) +
           " steps");
    }
    last_task_ = *task;
    fire(task->first, task->second);
  }
}

// --- outboxes -----------------------------------------------------------------------------------------

const lockstep::detail::OutboxDefinition& UnitRun::outbox_named(const std::string& name) const {
  const lockstep::detail::OutboxDefinition* const outbox = find_outbox(lockstep::detail::definition_of(*outside_), name);
  if (outbox == nullptr) fail(definition().name + " has no outbox \"" + name + "\"");
  return *outbox;
}

const sim::service::Table::value_type& UnitRun::request_at(const std::string& outbox, std::size_t position) const {
  const sim::service::Table& all = rows_of(outbox);
  if (position >= all.size()) {
    fail(base::format("the outbox \"{}\" has no request at position {}; it has {}", outbox, position, all.size()));
  }
  return *std::next(all.begin(), static_cast<std::ptrdiff_t>(position));
}

UnitRun::Request UnitRun::request_in(const std::string& row_value) {
  const lockstep::detail::OutboxRow row = *lockstep::detail::decode_outbox_row(row_value);
  return {row.request, {row.key, attempts_[row.key] + 1}};
}

std::vector<UnitRun::Request> UnitRun::requests(const std::string& outbox, Type type) {
  if (definition().tables[outbox_named(outbox).table].value_shape != type)
    fail("the outbox \"" + outbox + "\" has another type of requests");
  std::vector<Request> all;
  for (const auto& row : rows_of(outbox)) all.push_back(request_in(row.second));
  return all;
}

lockstep::Result<std::string> UnitRun::call_delivery_function(const std::string& outbox, std::size_t position) {
  const lockstep::detail::OutboxDefinition& own = outbox_named(outbox);
  const Request request = request_in(request_at(outbox, position).second);
  return lockstep::detail::run_outside_handlers([&] { return own.deliver(request.bytes, request.delivery); });
}

void UnitRun::end_attempt(const std::string& outbox, std::size_t position, Type type, const lockstep::Result<std::string>& response) {
  if (outbox_named(outbox).response_shape != type && type != nullptr) fail("the outbox \"" + outbox + "\" has another type of responses");
  const auto [key, value] = request_at(outbox, position);
  ++attempts_[request_in(value).delivery.key];
  if (!response) return;

  ++reference_->moment.index;
  const sim::service::Execution step = reference_->take_result(outbox, key, *response);
  end_step(step);
  if (step.waits_for) fail("the result handler of \"" + outbox + "\" waits for an index that is being filled; call run_tasks() first");
}

// --- tables -------------------------------------------------------------------------------------------

const sim::service::Table& UnitRun::rows_of(const std::string& table) const {
  static const sim::service::Table none;
  const auto found = reference_->tables().find(table);
  return found != reference_->tables().end() ? found->second : none;
}

std::vector<std::pair<std::string, std::string>> UnitRun::rows(const std::string& table, Type key, Type value) {
  const lockstep::detail::TableDefinition* const own = sim::service::find_table(definition(), table);
  if (own == nullptr) fail(definition().name + " has no table \"" + table + "\"");
  if (find_outbox(definition(), table) != nullptr) fail("\"" + table + "\" is an outbox; read it with requests()");
  if (own->key_shape != key) fail("\"" + table + "\" is declared with another type of keys");
  if (own->value_shape != value && value != nullptr) fail("\"" + table + "\" is declared with another type of values");
  return {rows_of(table).begin(), rows_of(table).end()};
}

void UnitRun::read(const std::function<void(const lockstep::Service&)>& reader) {
  const sim::service::Execution step = reference_->inspect(reader);
  if (step.waits_for) fail("read() uses an index that is being filled; call run_tasks() first");
  if (!step.bug.empty() || step.answer.code != 0) fail("in read(), " + (step.bug.empty() ? step.error_message : step.bug));
}

}  // namespace simulation

std::shared_ptr<lockstep::detail::TestEngine> lockstep::detail::TestEngine::make(ServiceFactory make_service) {
  auto test = std::make_shared<simulation::UnitRun>();
  test->upgrade(std::move(make_service));
  return test;
}
