// The part of the replay (replay.h) that parks work which waits or has failed.
#include <algorithm>
#include <ranges>
#include <tuple>
#include <utility>

#include "core/service/state/deadlines.h"
#include "sim/service/model/migration_check.h"
#include "sim/service/model/replay.h"

namespace sim::service::inline lockstep_internal {

using lockstep::detail::encode;

namespace {

bool has_failed(const std::string& reason) { return reason == "error" || reason == "crash"; }

}  // namespace

bool Replay::needs_operator() const {
  const auto is_of_fill = [](const auto& crashed) { return crashed.first.starts_with('$'); };
  const auto is_failed = [](const auto& timer) { return has_failed(timer.second.waits_for); };
  const bool has_failed_work = !parked_.empty() || std::ranges::any_of(timers_, is_failed);
  return has_failed_work || !disabled().empty() || std::ranges::any_of(crashes_, is_of_fill);
}

bool Replay::has_failed_work(const std::string& handler) const {
  const auto is_failed_timer = [&handler](const auto& one) { return one.first.first == handler && has_failed(one.second.waits_for); };
  return std::ranges::any_of(timers_, is_failed_timer) ||
         std::ranges::any_of(parked_, [&handler](const auto& one) { return one.first.first == handler; });
}

bool Replay::has_timer_without_space() const {
  return std::any_of(timers_.begin(), timers_.end(), [](const auto& timer) { return timer.second.lacks_space(); });
}

bool Replay::still_waits(const Timer& timer, bool may_grow) const {
  if (timer.waits_for.empty()) return false;
  if (dropped_.contains(timer.table)) return false;
  if (has_failed(timer.waits_for)) return !timer.table.starts_with('$') || crashes_.contains(timer.table);
  if (timer.waits_for == "held") return holds_work();
  if (timer.waits_for == "full") return !may_grow;
  if (timer.waits_for == "disk") return true;
  if (timer.waits_for == "disabled") return is_refused(timer.table, Role::uncalled, 0);
  if (dropped_.contains(timer.waits_for + ".state")) return false;
  return !find_row(reference_.tables(), timer.waits_for + ".state", "complete");
}

void Replay::unpark_for_disk(std::uint64_t count) {
  std::vector<Timer> parked;
  for (const auto& [name, timer] : timers_) {
    if (timer.waits_for == "disk" && !dropped_.contains(timer.table)) parked.push_back(timer);
  }
  std::ranges::sort(parked, {}, [](const Timer& one) { return std::tie(one.table, one.deadline, one.key); });
  for (const Timer& timer : parked | std::views::take(count)) {
    set_timer(timer.table, timer.key, timer.deadline);
    ++reference_.moment.index;
  }
}

void Replay::park(Timer timer, std::string reason) {
  set_timer(timer.table, timer.key, std::nullopt);
  const Change row{timer.table, timer.key, encode(timer.deadline)};
  reference_.change({row});
  effect_.changes.push_back(row);
  effect_.changes.push_back({"$parked", encode(std::tuple(timer.table, reason, timer.deadline, timer.key)), std::string()});
  if (has_failed(reason)) reference_.moment.failed.emplace(row.table, row.key);
  timer.waits_for = std::move(reason);
  timers_[{row.table, row.key}] = std::move(timer);
}

void Replay::set_parked(const WorkName& name, std::optional<Parked> parked) {
  const auto key_of = [&name](const Parked& one) { return encode(std::tuple(name.first, one.reason, lockstep::Time(), name.second)); };
  if (const auto old = parked_.extract(name)) effect_.changes.push_back({"$parked", key_of(old.mapped()), std::nullopt});
  if (!parked) return;
  effect_.changes.push_back({"$parked", key_of(*parked), parked->response});
  parked_[name] = std::move(*parked);
}

void Replay::count_error(const WorkName& name, lockstep::Time deadline) {
  const std::uint64_t id = ::service::id_of({deadline, name.first, name.second});
  count_crash({.kind = ::service::CommandKind::count_crash, .entry = {}, .handler = name.first, .id = id, .builds = builds_},
              Role::uncalled, 0);
}

void Replay::forget_crash(const std::string& handler, std::uint64_t id) {
  if (!crashes_.contains(handler)) return;
  if (const auto crash = crashes_[handler].extract(id)) {
    for (const std::string& key : crash.mapped().rows) effect_.changes.push_back({"$crashes", key, std::nullopt});
  }
  if (crashes_[handler].empty()) crashes_.erase(handler);
}

void Replay::resume_fill(const std::string& task) {
  effect_.what = "resume the filling of an index, or a migration";
  const std::string state = task.substr(0, task.rfind('.')) + ".state";
  const MigrationDefinition* const migration = migration_of_task(definition_, task);
  const bool is_incomplete = migration != nullptr ? is_unfinished(definition_, *migration, reference_.tables(), version_)
                                                  : find_row(reference_.tables(), state, "fill").has_value();
  if (is_incomplete && !timers_.contains({task, {}})) change_without_handler({{task, {}, encode(now())}});
}

// --- hooks --------------------------------------------------------------------------------------------

// No hook throws here, so each that is parked is pending.
std::optional<Replay::WorkName> Replay::first_parked_hook() const {
  std::optional<WorkName> first;
  for (const auto& [name, parked] : parked_) {
    if (::service::owner_named(name.first) == ::service::WorkOwner::hook && (!first || name.second < first->second)) first = name;
  }
  return first;
}

// Returns the reason if the hook has not succeeded.
std::optional<std::string> Replay::try_hook(const std::string& name) {
  if (has_crashed(name, ::service::hook_id(name))) return "crash";
  if (is_refused(name, Role::uncalled, 0)) return "disabled";
  const Execution execution = reference_.run_hook(name);
  if (execution.waits_for) return execution.waits_for;
  note_begun_tasks(execution);
  record_effects(execution.changes);
  effect_.work.push_back({WorkEvent::Kind::done, name});
  return std::nullopt;
}

void Replay::start_hook(const std::string& name) {
  const std::uint64_t index = reference_.moment.index;
  const std::optional<std::string> reason = first_parked_hook() ? "queued" : try_hook(name);
  if (!reason) return;
  reference_.on_work_omitted();
  set_parked({name, encode(index - 1)}, Parked{*reason});
}

// --- the operator's commands --------------------------------------------------------------------------

// Returns nullopt unless that work has failed, or is a hook.
std::optional<std::pair<Replay::WorkName, lockstep::Time>> Replay::named_work(std::uint64_t id) const {
  for (const auto& [name, timer] : timers_) {
    if (has_failed(timer.waits_for) && ::service::id_of({timer.deadline, name.first, name.second}) == id)
      return std::pair(name, timer.deadline);
  }
  for (const auto& [name, parked] : parked_) {
    if (::service::id_of({{}, name.first, name.second}) == id) return std::pair(name, lockstep::Time());
  }
  return std::nullopt;
}

void Replay::retry_parked(std::uint64_t id) {
  effect_.what = "run failed work again";
  const auto work = named_work(id);
  if (!work || has_alarm(etcdserverpb::CORRUPT)) return;
  const WorkName& name = work->first;
  const lockstep::Time deadline = work->second;
  if (::service::owner_named(name.first) == ::service::WorkOwner::hook) {
    if (first_parked_hook() != name) return;
    const auto before = std::pair(crashes_, effect_.changes);
    if (parked_.at(name).reason == "crash") forget_crash(name.first, ::service::hook_id(name.first));
    const std::optional<std::string> reason = try_hook(name.first);
    if (reason) std::tie(crashes_, effect_.changes) = before;
    if (!reason || *reason == "crash") set_parked(name, reason ? std::optional(Parked{*reason}) : std::nullopt);
    return;
  }

  const std::optional<Timer> timer = timers_.contains(name) ? std::optional(timers_.at(name)) : std::nullopt;
  const std::string response = timer ? "" : parked_.at(name).response;
  const auto park_again = [&](const std::string& reason) { timer ? park(*timer, reason) : set_parked(name, Parked{reason, response}); };

  // The work's own error or crash does not keep it from running.
  const auto before = std::pair(crashes_, effect_.changes);
  forget_crash(name.first, id);
  const bool is_disabled = is_refused(name.first, Role::uncalled, 0);
  const Execution execution = is_disabled ? Execution()
                              : timer     ? reference_.fire(name.first, name.second)
                                          : reference_.take_result(name.first, name.second, response);
  if (!is_disabled && !execution.waits_for && !execution.has_thrown) {
    set_parked(name, std::nullopt);
    if (begun_.contains(name)) note_begun_tasks(execution);
    return record_effects(execution.changes);
  }
  std::tie(crashes_, effect_.changes) = before;
  if (timer) reference_.change({{name.first, name.second, encode(deadline)}});
  if (!execution.has_thrown) return;
  park_again("error");
  count_error(name, deadline);
}

void Replay::discard_parked(std::uint64_t id) {
  effect_.what = "discard failed work";
  const auto work = named_work(id);
  if (!work) return;
  effect_.has_other_work = true;
  const WorkName& name = work->first;
  effect_.work.push_back({WorkEvent::Kind::discarded, name.first});
  set_parked(name, std::nullopt);
  if (::service::owner_named(name.first) != ::service::WorkOwner::hook) change_without_handler({{name.first, name.second, std::nullopt}});
}

}  // namespace sim::service
