// The part of the replay (replay.h) that keeps the list of failed work of feature levels 17 to 19. No run fills that list.
#include <algorithm>
#include <utility>

#include "sim/service/model/migration_check.h"
#include "sim/service/model/replay.h"

namespace sim::service::inline lockstep_internal {

using lockstep::detail::encode;

// Stores the failed work under `id`, or erases it if `work` is nullopt.
void Replay::set_failed(std::uint64_t id, std::optional<Failed> work) {
  if (work) reference_.on_work_omitted();
  if (!keeps_work()) return;
  const auto key_of = [id](const Failed& one) { return encode(std::tuple(id, one.kind, one.handler, one.cause, one.key.substr(0, 256))); };
  const auto link = [this](const Failed& one, std::optional<std::string> row) {
    if (one.kind == WorkKind::timer) effect_.changes.push_back({"$failed_timers", encode(std::pair(one.handler, one.key)), std::move(row)});
  };
  if (const auto old = failed_.extract(id)) {
    effect_.changes.push_back({"$failed", key_of(old.mapped()), std::nullopt});
    link(old.mapped(), std::nullopt);
  }
  if (!work) return;
  link(*work, key_of(*work));
  effect_.changes.push_back({"$failed", key_of(*work), encode(std::tuple(work->key, work->request, work->response))});
  failed_[id] = std::move(*work);
}

// The leader starts a fill again, so that is not listed.
void Replay::list_failed_timer(const Timer& timer, Cause cause) {
  if (!timer.table.starts_with('$')) set_failed(reference_.moment.index, Failed{WorkKind::timer, timer.table, cause, timer.key});
  change_without_handler({{timer.table, timer.key, std::nullopt}});
}

void Replay::list_failed_result(const WorkName& name, Cause cause) {
  const auto& [outbox, key] = name;
  const lockstep::detail::OutboxRow row = *lockstep::detail::decode_outbox_row(*find_row(reference_.tables(), outbox, key));
  set_failed(reference_.moment.index, Failed{WorkKind::result, outbox, cause, row.key, row.request, effect_.result->response});
  change_without_handler({{outbox, key, std::nullopt}});
}

void Replay::record_effects(const Execution& execution) {
  for (const auto& timer : execution.timers) {
    const auto is_it = [&timer](const auto& one) { return std::pair(one.second.handler, one.second.key) == timer; };
    const auto replaced = std::find_if(failed_.begin(), failed_.end(), is_it);
    if (replaced == failed_.end()) continue;
    set_failed(replaced->first, std::nullopt);
  }
  record_effects(execution.changes);
}

// A hook that throws is a finding of the reference, so every hook in the list is pending.
std::optional<std::uint64_t> Replay::first_pending_hook() const {
  const auto found = std::find_if(failed_.begin(), failed_.end(), [](const auto& one) { return one.second.kind == WorkKind::hook; });
  return found != failed_.end() ? std::optional(found->first) : std::nullopt;
}

void Replay::run_hook(const std::string& name, std::uint64_t step, std::uint64_t id) {
  if (is_skipped(step, Role::uncalled, 0)) return set_failed(id, Failed{WorkKind::hook, name, Cause::crash});
  const std::optional<Execution> execution = is_refused(name, Role::uncalled, 0) ? std::nullopt : std::optional(reference_.run_hook(name));
  if (!execution && failed_.contains(id)) return;
  if (!execution || execution->waits_for) return set_failed(id, Failed{WorkKind::hook, name, Cause::wait});

  record_effects(*execution);
  set_failed(id, std::nullopt);
  effect_.work.push_back({WorkEvent::Kind::done, name});
}

void Replay::retry_work(const ::service::Command& command) {
  effect_.what = "run failed work again";
  const std::uint64_t id = command.number;
  if (!failed_.contains(id) || has_alarm(etcdserverpb::CORRUPT)) return;
  const Failed work = failed_.at(id);
  if (work.kind == WorkKind::hook) return first_pending_hook() == id ? run_hook(work.handler, 0, id) : void();

  const bool is_timer = work.kind == WorkKind::timer;
  if (is_skipped(0, Role::uncalled, 0, is_timer ? work.key : "")) {
    return set_failed(id, Failed{work.kind, work.handler, Cause::crash, work.key, work.request, work.response});
  }
  if (is_refused(work.handler, Role::uncalled, 0)) return;

  // The reference finds a request in its table. No real row has an empty key there.
  const Change removal{work.handler, is_timer ? work.key : "", std::nullopt};
  if (!is_timer) reference_.change({{work.handler, {}, encode(std::pair(work.key, work.request))}});
  const Execution execution = is_timer ? reference_.fire(work.handler, work.key) : reference_.take_result(work.handler, {}, work.response);
  if (execution.waits_for || execution.has_thrown) reference_.change({removal});
  if (execution.has_thrown) thrown_.emplace(entry_.index, 0);
  if (execution.has_thrown) set_failed(id, Failed{work.kind, work.handler, Cause::error, work.key, work.request, work.response});
  if (execution.waits_for || execution.has_thrown) return;

  set_failed(id, std::nullopt);
  record_effects(execution);
}

void Replay::discard_work(std::uint64_t id) {
  effect_.what = "discard failed work";
  if (failed_.contains(id)) effect_.work.push_back({WorkEvent::Kind::discarded, failed_.at(id).handler});
  set_failed(id, std::nullopt);
}

void Replay::resume_fill(const std::string& task) {
  effect_.what = "resume the filling of an index, or a migration";
  const std::string state = task.substr(0, task.rfind('.')) + ".state";
  const MigrationDefinition* const migration = migration_of_task(definition_, task);
  const bool is_incomplete = migration != nullptr ? is_unfinished(definition_, *migration, reference_.tables(), version_)
                                                  : find_row(reference_.tables(), state, "fill").has_value();
  if (is_incomplete && !timers_.contains({task, {}})) change_without_handler({{task, {}, encode(now())}});
}

void Replay::forget_skipped_entries() {
  for (auto row : std::exchange(skipped_rows_, {})) {
    effect_.changes.push_back({"$skipped", encode(row), std::nullopt});
    std::get<0>(row) = 0;
    std::get<1>(row) = skipped_rows_.size();
    effect_.changes.push_back({"$skipped", encode(row), std::string()});
    skipped_rows_.push_back(std::move(row));
  }
}

}  // namespace sim::service
