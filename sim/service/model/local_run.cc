#include "sim/service/model/local_run.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>
#include <variant>

#include "core/base/hash.h"
#include "core/rpc/status.h"
#include "lockstep/text.h"

namespace sim::service::inline lockstep_internal {

namespace {

constexpr base::Duration kStepTimeMax = std::chrono::hours(24);  // the limit for a sleep or a timeout
// Timers that set themselves again could take any number of steps.
constexpr int kTimersPerAdvanceMax = 1000;
// A task's step or a delivery takes this long. Clients may act in between.
constexpr base::Duration kBackgroundStepTime = std::chrono::milliseconds(7);
constexpr std::size_t kFollowedCursorsMax = 8;
constexpr int kFollowedMessagesMax = 1000;  // a cursor may be endless

}  // namespace

LocalRun::LocalRun(const Workload& workload, bool is_upgrading, std::uint64_t seed) : workload_(workload), seed_(seed) {
  const std::uint32_t version = workload.definition().version;
  const std::uint32_t previous = workload.make_previous ? lockstep::detail::definition_of(*workload.make_previous()).version : version - 1;
  reference_.moment.index = 1;
  reference_.moment.wall_time = kFirstDate;
  reach_version(is_upgrading && previous >= workload.definition().oldest_version ? previous : version);
}

void LocalRun::reach_version(std::uint32_t version) {
  const Definition& definition = workload_.definition();
  for (const std::uint32_t stop : version_stops(definition, version_, version)) {
    // As a cluster does before its next version.
    reference_.finish_fills();
    reference_.finish_work_before(stop);
    reference_.moment.version = version_ = stop;
    reference_.take_dropped_tables();
    for (const lockstep::detail::Hook* const hook : hooks_in_order(definition)) {
      if (hook->version != stop) continue;
      ++reference_.moment.index;
      add_to_history(hook->name + " runs");
      reference_.run_hook(hook->name);
    }
  }
  for (auto& [number, client] : clients_) client.is_notified = true;
}

void LocalRun::start(std::uint32_t number, Line line) {
  Client& client = clients_[number];
  while (client.run != nullptr && findings_.is_clean()) run_until(client.wakes_at, false);
  if (!findings_.is_clean()) return;
  client.memory.number = number;
  client.memory.caller = "c" + std::to_string(number);
  client.run = std::make_unique<ActionRun>(workload_, std::move(line), run_count_++, client.memory, findings_, counts_);
  continue_action(client);
  run_notified();
}

void LocalRun::advance(base::Duration time, bool are_timers_late) {
  if (time > base::Duration()) run_until(reference_.moment.now + time, are_timers_late);
}

void LocalRun::finish() {
  for (auto& [number, client] : clients_) {
    while (client.run != nullptr && findings_.is_clean()) run_until(client.wakes_at, false);
  }
  follow_cursors();
  // If no call has needed the new version, its hooks find the tables at their fullest now.
  if (findings_.is_clean()) reach_version(workload_.definition().version);
  reference_.finish();
}

void LocalRun::continue_action(Client& client) {
  while (findings_.is_clean()) {
    const ActionRun::Step step = client.run->next();
    if (std::holds_alternative<std::monostate>(step)) return end_action(client);
    const Call* const call = std::get_if<Call>(&step);
    client.wakes_at = reference_.moment.now + std::min(call != nullptr ? call->timeout : std::get<base::Duration>(step), kStepTimeMax);
    if (call == nullptr || !attempt(client, *call)) return;
  }
}

void LocalRun::end_action(Client& client) {
  client.run.reset();
  for (auto& [number, stream] : client.streams) {
    if (stream.call().method->cursor && cursors_.size() < kFollowedCursorsMax) cursors_.push_back(std::move(stream));
  }
  client.streams.clear();
}

// Returns false if the call waits.
bool LocalRun::attempt(Client& client, const Call& call) {
  const std::string who = "client " + std::to_string(client.memory.number) + ": ";
  reference_.end_waiting(client.memory.number);
  if (call.rejection) {
    add_to_history(who + call_text(call) + " -> rejected by the authenticator");
    client.run->on_result({static_cast<rpc::StatusCode>(*call.rejection), "rejected"}, {}, true);
    return true;
  }
  if (call.method->since > version_ || (!call.key.empty() && workload_.definition().keys_since > version_))
    reach_version(workload_.definition().version);
  if (call.method->is_write) ++reference_.moment.index;
  const Execution execution = call.method->is_stream ? read(client.streams.try_emplace(call.stream, reference_, call).first->second)
                                                     : reference_.perform_once(call);
  add_to_history(who + call_text(call) + " -> " + result_text(call, execution));
  notify(execution);
  if (execution.waits_for) {
    client.waiting = call;
    client.condition = *execution.waits_for;
    client.is_notified = false;
    if (!call.method->is_stream) reference_.begin_waiting(client.memory.number, call);
    return false;
  }
  if (call.method->until <= version_) client.run->on_result({rpc::StatusCode::unimplemented, "lockstep: the method is retired"}, {}, false);
  else if (execution.is_end) client.run->on_stream_end();
  else
    client.run->on_result({static_cast<rpc::StatusCode>(execution.answer.code), execution.error_message}, execution.answer.response, true);
  return true;
}

// A live query that has nothing new counts as waiting.
Execution LocalRun::read(StreamCheck& stream) {
  reference_.perform(stream.call());
  Tables tables = reference_.tables();
  const std::vector<Execution> steps = stream.next_steps(tables, reference_.moment);
  if (!steps.empty() && !stream.is_quiet(steps.front())) {
    if (steps.front().answer.code == 0 && !steps.front().is_end) stream.accept(steps.front(), tables);
    return steps.front();
  }
  if (const std::string gap = stream.find_gap(workload_.definition(), tables, reference_.moment); !gap.empty()) {
    findings_.safety(StreamCheck::kName, gap);
  }
  Execution waiting;
  waiting.waits_for.emplace();
  return waiting;
}

void LocalRun::follow_cursors() {
  const auto has_ended = [this](StreamCheck& cursor) {
    for (int count = 0; count < kFollowedMessagesMax && findings_.is_clean(); ++count) {
      const Execution step = read(cursor);
      if (step.waits_for) return false;
      if (step.is_end || step.answer.code != 0) break;
    }
    return true;
  };
  cursors_.remove_if(has_ended);
}

void LocalRun::notify(const Execution& execution) {
  if (!execution.changes.empty()) {
    history_ += "      " + changes_text(workload_.definition(), execution.changes) + "\n";
    follow_cursors();
  }
  for (auto& [number, client] : clients_) {
    const bool has_condition =
        std::find(execution.notified.begin(), execution.notified.end(), client.condition) != execution.notified.end();
    if (client.condition.empty() ? !execution.changes.empty() : has_condition) client.is_notified = true;
  }
}

void LocalRun::run_notified() {
  while (findings_.is_clean()) {
    const auto is_notified = [](const auto& one) { return one.second.waiting && one.second.is_notified; };
    const auto found = std::find_if(clients_.begin(), clients_.end(), is_notified);
    if (found == clients_.end()) return;
    if (attempt(found->second, *std::exchange(found->second.waiting, std::nullopt))) continue_action(found->second);
  }
}

void LocalRun::run_until(lockstep::Time end, bool are_timers_late) {
  for (int fired = 0; findings_.is_clean(); run_notified()) {
    Client* first = nullptr;
    for (auto& [number, client] : clients_) {
      if (client.run != nullptr && client.wakes_at <= end && (first == nullptr || client.wakes_at < first->wakes_at)) first = &client;
    }
    if (!are_timers_late && fired < kTimersPerAdvanceMax && run_background(first != nullptr ? first->wakes_at : end)) {
      ++fired;
      continue;
    }
    if (first == nullptr) return set_time(end);
    set_time(first->wakes_at);
    if (const std::optional<Call> call = std::exchange(first->waiting, std::nullopt)) {
      reference_.end_waiting(first->memory.number);
      add_to_history("client " + std::to_string(first->memory.number) + ": " + call_text(*call) + " -> DEADLINE_EXCEEDED");
      first->run->on_result({rpc::StatusCode::deadline_exceeded, "lockstep: the deadline passed"}, {}, false);
    }
    continue_action(*first);
  }
}

// Runs the next timer, step of a task or delivery. Returns false if none is due by `until`.
bool LocalRun::run_background(lockstep::Time until) {
  const lockstep::Time next_step = reference_.moment.now + kBackgroundStepTime;
  const std::optional<Reference::Timer> timer = reference_.first_timer();
  const bool is_task = timer && find_table(workload_.definition(), timer->table)->has_tasks;
  const lockstep::Time fires_at = !timer ? lockstep::Time::max() : is_task ? std::max(timer->deadline, next_step) : timer->deadline;
  const std::optional<Reference::Request> request = reference_.next_request();
  if (request && next_step <= until && next_step < fires_at) {
    set_time(next_step);
    deliver(*request);
    return true;
  }
  if (!timer || fires_at > until) return false;
  set_time(fires_at);
  ++reference_.moment.index;
  const std::string name = row_name(workload_.definition(), timer->table, timer->key);
  const std::string late = timer->deadline < reference_.moment.now ? ", late for " + lockstep::detail::value_text(timer->deadline) : "";
  add_to_history(is_task ? "the task " + name + " takes a step" : "the timer " + name + " fires" + late);
  notify(reference_.fire(timer->table, timer->key));
  return true;
}

void LocalRun::deliver(const Reference::Request& request) {
  const Definition& definition = workload_.definition();
  const std::string name = "the outbox delivers " + row_name(definition, request.outbox, request.row);
  const bool is_first = reference_.fakes().call_count(request.value.key) == 0;
  add_to_history(name);
  const lockstep::Result<std::string> response = reference_.deliver(request);
  if (!response) return add_to_history("the delivery fails: " + lockstep::detail::string_text(response.error().message));
  if (is_first && base::hash64(request.value.key, seed_) % 2 == 0) return add_to_history("the response is lost");
  add_to_history("the response is " + find_outbox(definition, request.outbox)->response_text(*response));
  ++reference_.moment.index;
  notify(reference_.take_result(request.outbox, request.row, *response));
}

void LocalRun::set_time(lockstep::Time now) {
  reference_.moment.now = std::max(reference_.moment.now, now);
  reference_.moment.wall_time = kFirstDate + reference_.moment.now.time_since_epoch();
}

void LocalRun::add_to_history(const std::string& text) {
  history_ += "  at " + lockstep::detail::value_text(reference_.moment.now) + ", " + text + "\n";
}

}  // namespace sim::service
