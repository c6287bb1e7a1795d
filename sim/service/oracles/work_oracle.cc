#include "sim/service/oracles/work_oracle.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include "core/node/level.h"
#include "core/service/state/deadlines.h"
#include "core/service/work.h"
#include "sim/exemptions.h"
#include "sim/node/checks/node_command.h"
#include "sim/service/model/migration_check.h"

namespace sim::service::inline lockstep_internal {

bool is_failed_work(const std::string& table, std::string_view key) {
  std::tuple<std::string, std::string, lockstep::Time, std::string> parts;
  if (table != "$parked" || !lockstep::detail::decode(key, parts)) return false;
  const auto& [handler, reason, deadline, own_key] = parts;
  const ::service::WorkOwner owner = ::service::owner_named(handler);
  return owner == ::service::WorkOwner::hook || (owner == ::service::WorkOwner::table && (reason == "error" || reason == "crash"));
}

WorkOracle::WorkOracle(const Workload& workload, const Replay& replay, Findings& findings)
    : definition_(workload.definition()), replay_(replay), findings_(findings) {
  if (!workload.make_previous) return;
  const std::unique_ptr<lockstep::Service> service = workload.make_previous();
  const Definition& previous = lockstep::detail::definition_of(*service);
  for (const lockstep::detail::Hook& hook : definition_.hooks) {
    if (hook.version <= previous.version && find_hook(previous, hook.name) == nullptr) optional_hooks_.insert(hook.name);
  }
}

const lockstep::detail::Hook* WorkOracle::missing_hook(std::uint32_t end_version) const {
  for (const lockstep::detail::Hook& hook : definition_.hooks) {
    if (hook.version < end_version && !settled_hooks_.contains(hook.name) && !optional_hooks_.contains(hook.name)) return &hook;
  }
  return nullptr;
}

void WorkOracle::on_event(base::LogIndex index, const Replay::WorkEvent& event) {
  using Kind = Replay::WorkEvent::Kind;
  const auto report = [&](const std::string& what) { findings_.safety(kName, what + " (" + event.handler + ")", {.index = index}); };
  const lockstep::detail::Hook* const hook = find_hook(definition_, event.handler);
  switch (event.kind) {
    case Kind::done:
      if (!settled_hooks_.insert(event.handler).second) report("a hook runs twice");
      if (missing_hook(hook->version) != nullptr) report("a hook runs before one of an earlier version");
      break;
    case Kind::discarded:
      if (hook != nullptr) settled_hooks_.insert(event.handler);
      break;
  }
}

void WorkOracle::check_changes(const base::Entry& entry, const Changes& changes, const Reference::Settled& settled,
                               std::uint32_t version) const {
  using WorkName = std::pair<std::string, std::string>;
  std::set<WorkName> erased;
  std::set<WorkName> gone;
  for (const Change& change : changes) {
    const lockstep::detail::TableDefinition* const table = find_table(definition_, change.table);
    if (table == nullptr || (!table->on_timer && find_outbox(definition_, change.table) == nullptr)) continue;
    if (!change.value) erased.emplace(change.table, change.key);
    if (change.value) gone.erase({change.table, change.key});
    else gone.emplace(change.table, change.key);
  }
  const auto report = [&](const std::string& what, const WorkName& work) {
    findings_.safety(
        kName, "in entry " + base::to_text(entry.id.index) + ", " + what + " (" + row_name(definition_, work.first, work.second) + ")",
        {.index = entry.id.index});
  };

  const std::optional<::service::Command> command = ::service::decode(command_of(entry));
  if (command && command->kind == ::service::CommandKind::discard_work) {
    for (const Change& change : changes) {
      std::tuple<std::string, std::string, lockstep::Time, std::string> parked;
      if (change.table != "$parked" || !lockstep::detail::decode(change.key, parked)) continue;
      const auto& [table, reason, deadline, key] = parked;
      if (::service::id_of({deadline, table, key}) == command->number) gone.erase({table, key});
    }
  }
  std::erase_if(gone, [&](const WorkName& work) {
    const auto drops_it = [&](const lockstep::detail::Drop& drop) {
      return drop.name == ::service::declared_name(work.first) && drop.since <= version;
    };
    const MigrationDefinition* const migration = migration_of_task(definition_, work.first);
    if (migration != nullptr && end_version(definition_, *migration) <= version) return true;
    return settled.erased.contains(work) || std::ranges::any_of(definition_.drops, drops_it);
  });
  if (!gone.empty()) report("work vanishes that has neither run nor been named", *gone.begin());

  for (const WorkName& work : settled.ran) {
    if (!erased.contains(work)) report("work has succeeded, but stays in its table", work);
  }
}

void WorkOracle::on_applied(base::LogIndex index, const Replay::Effect& effect) {
  for (const Replay::WorkEvent& event : effect.work) on_event(index, event);
  for (const Change& change : effect.changes) {
    if (!is_failed_work(change.table, change.key)) continue;
    if (change.value) failed_rows_.insert(change.key);
    else failed_rows_.erase(change.key);
  }
  if (expects_newest_level_ && replay_.is_founded() && node::Level{replay_.level()} != node::newest_level()) {
    findings_.safety(kName,
                     "the cluster serves at feature level " + std::to_string(replay_.level()) + ", although it has only today's builds",
                     {.index = index});
  }

  const bool has_risen = std::exchange(version_, replay_.version()) < replay_.version();
  if (has_risen && replay_.has_alarm(etcdserverpb::CORRUPT)) {
    findings_.safety(kName, "the version rises during a CORRUPT alarm, which forbids the rollback", {.index = index});
  }
}

std::string WorkOracle::find_unfinished(const Tables& tables) const {
  if (const lockstep::detail::Hook* const hook = missing_hook(version_ + 1)) return "a hook has never run (" + hook->name + ")";
  for (const lockstep::detail::IndexDefinition& index : definition_.indexes) {
    const std::string& state = definition_.tables[index.state].name;
    if (!find_row(tables, state, "active") || find_row(tables, state, "complete")) continue;
    return "an index is never completed (" + definition_.tables[index.entries].name + ")";
  }
  for (const MigrationDefinition& migration : definition_.migrations) {
    if (is_unfinished(definition_, migration, tables, version_) && !is_abandoned(definition_, migration))
      return "a migration is never completed (" + migration.name + ")";
  }
  return failed_rows_.empty() ? "" : "failed work has been neither retried nor discarded";
}

}  // namespace sim::service
