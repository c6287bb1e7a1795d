#include "sim/service/local_run.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

#include "core/rpc/status.h"
#include "lockstep/text.h"

namespace sim::service {

namespace {

constexpr base::Duration kStepTimeMax = std::chrono::hours(24);  // of a sleep or a timeout
constexpr base::Duration kFirstDate = std::chrono::years(56);
// Timers that set themselves again could take any number of steps.
constexpr int kTimersPerAdvanceMax = 1000;

}  // namespace

LocalRun::LocalRun(const Workload& workload, bool is_upgrading) : workload_(workload) {
  const std::uint32_t version = workload.definition().version;
  const std::uint32_t previous = workload.make_previous ? lockstep::detail::definition_of(*workload.make_previous()).version : version - 1;
  reference_.moment = {1, is_upgrading && previous > 0 ? previous : version, {}, kFirstDate};
}

void LocalRun::start(std::uint32_t number, Line line) {
  Client& client = clients_[number];
  while (client.run != nullptr && findings_.is_clean()) run_until(client.wakes_at, false);
  if (!findings_.is_clean()) return;
  client.memory.number = number;
  client.memory.caller = "c" + std::to_string(number);
  client.run = std::make_unique<ActionRun>(workload_, std::move(line), run_count_++, client.memory, findings_, counts_);
  go_on(client);
  run_notified();
}

void LocalRun::advance(base::Duration time, bool are_timers_late) {
  if (time > base::Duration()) run_until(reference_.moment.now + time, are_timers_late);
}

void LocalRun::finish() {
  for (auto& [number, client] : clients_) {
    while (client.run != nullptr && findings_.is_clean()) run_until(client.wakes_at, false);
  }
  reference_.finish();
}

void LocalRun::go_on(Client& client) {
  while (findings_.is_clean()) {
    const ActionRun::Step step = client.run->next();
    if (std::holds_alternative<std::monostate>(step)) return client.run.reset();
    const Call* const call = std::get_if<Call>(&step);
    client.wakes_at = reference_.moment.now + std::min(call != nullptr ? call->timeout : std::get<base::Duration>(step), kStepTimeMax);
    if (call == nullptr || !attempt(client, *call)) return;
  }
}

// Returns false if the call waits.
bool LocalRun::attempt(Client& client, const Call& call) {
  reference_.end_waiting(client.memory.number);
  if (call.method->since > reference_.moment.version) reference_.moment.version = workload_.definition().version;
  if (call.method->is_write) ++reference_.moment.index;
  const Execution execution = reference_.perform(call);
  note("client " + std::to_string(client.memory.number) + ": " + call_text(call) + " -> " + result_text(call, execution));
  notify(execution.notified);
  if (execution.waits_for) {
    client.waiting = call;
    client.condition = *execution.waits_for;
    reference_.begin_waiting(client.memory.number, call);
    return false;
  }
  client.run->on_result({static_cast<rpc::StatusCode>(execution.answer.code), execution.error_message}, execution.answer.response, true);
  return true;
}

void LocalRun::notify(const std::vector<std::string>& conditions) {
  for (auto& [number, client] : clients_) {
    if (std::find(conditions.begin(), conditions.end(), client.condition) != conditions.end()) client.condition.clear();
  }
}

void LocalRun::run_notified() {
  while (findings_.is_clean()) {
    const auto is_notified = [](const auto& one) { return one.second.waiting && one.second.condition.empty(); };
    const auto found = std::find_if(clients_.begin(), clients_.end(), is_notified);
    if (found == clients_.end()) return;
    if (attempt(found->second, *std::exchange(found->second.waiting, std::nullopt))) go_on(found->second);
  }
}

void LocalRun::run_until(lockstep::Time end, bool are_timers_late) {
  for (int fired = 0; findings_.is_clean(); run_notified()) {
    Client* first = nullptr;
    for (auto& [number, client] : clients_) {
      if (client.run != nullptr && client.wakes_at <= end && (first == nullptr || client.wakes_at < first->wakes_at)) first = &client;
    }
    const std::optional<Reference::Timer> timer =
        are_timers_late || fired == kTimersPerAdvanceMax ? std::nullopt : reference_.first_timer();
    if (timer && timer->deadline <= (first != nullptr ? first->wakes_at : end)) {
      ++fired;
      set_time(timer->deadline);
      ++reference_.moment.index;
      const std::string late = timer->deadline < reference_.moment.now ? ", late for " + lockstep::detail::value_text(timer->deadline) : "";
      note("the timer " + row_name(workload_.definition(), timer->table, timer->key) + " fires" + late);
      notify(reference_.fire(timer->table, timer->key).notified);
      continue;
    }
    if (first == nullptr) return set_time(end);
    set_time(first->wakes_at);
    if (const std::optional<Call> call = std::exchange(first->waiting, std::nullopt)) {
      reference_.end_waiting(first->memory.number);
      note("client " + std::to_string(first->memory.number) + ": " + call_text(*call) + " -> DEADLINE_EXCEEDED");
      first->run->on_result({rpc::StatusCode::deadline_exceeded, "lockstep: the deadline passed"}, {}, false);
    }
    go_on(*first);
  }
}

void LocalRun::set_time(lockstep::Time now) {
  reference_.moment.now = std::max(reference_.moment.now, now);
  reference_.moment.wall_time = kFirstDate + reference_.moment.now.time_since_epoch();
}

void LocalRun::note(const std::string& text) {
  history_ += "  at " + lockstep::detail::value_text(reference_.moment.now) + ", " + text + "\n";
}

}  // namespace sim::service
