#include "core/service/leader/versions.h"

#include <algorithm>
#include <set>
#include <vector>

#include "core/service/evolution/comparison.h"

namespace service::inline lockstep_internal {

namespace {

std::vector<NamedHook> hooks_up_to(const lockstep::detail::Definition& definition, std::uint32_t version) {
  std::vector<NamedHook> hooks;
  for (const lockstep::detail::Hook* const hook : hooks_in_order(definition)) {
    if (hook->version <= version) hooks.push_back({hook->version, hook->name});
  }
  return hooks;
}

// This includes the pending hooks, which have crashed or wait.
bool has_failed_hook(const Machine& machine) { return std::ranges::count(machine.work().failed(), WorkKind::hook, &FailedWork::kind) > 0; }

bool awaits_fill(const Machine& machine) { return std::ranges::any_of(machine.state().incomplete_fills(), &Fill::is_needed); }

// `has_data` is false in a new cluster, whose tasks run only once it serves.
bool must_wait(const Machine& machine, bool has_data) {
  if (machine.versions().is_frozen() || awaits_fill(machine) || has_failed_hook(machine)) return true;
  return has_data && !awaited_tasks(machine).empty();
}

// It also stops before a drop, so that the handlers of that version can finish with the table.
std::uint32_t next_stop(const Machine& machine, std::uint32_t target) {
  const lockstep::detail::Definition& definition = machine.schema().definition();
  const auto stop_at = [&](std::uint32_t version) {
    if (version > machine.header().version) target = std::min(target, version);
  };
  for (const lockstep::detail::Hook& hook : definition.hooks) stop_at(hook.version);
  for (const lockstep::detail::Drop& drop : definition.drops) {
    stop_at(drop.since - 1);
    stop_at(drop.since);
  }
  return target;
}

// An earlier feature level has not recorded which tasks its hooks have started, so any may be one of them.
std::set<std::string> begun_tasks(const Machine& machine) {
  if (machine.header().begun_tasks) return *machine.header().begun_tasks;
  const lockstep::detail::Definition& definition = machine.schema().definition();
  const auto has_run = [&machine](const lockstep::detail::Hook& hook) {
    return hook.is_of_author() && hook.version <= machine.header().version;
  };
  if (definition.oldest_version == 1 && std::ranges::none_of(definition.hooks, has_run)) return {};

  std::set<std::string> names;
  const std::vector<FailedWork> failed = machine.work().failed();
  for (TableId id = 0; id < definition.tables.size(); ++id) {
    const lockstep::detail::TableDefinition& table = definition.tables[id];
    if (!table.has_tasks || table.is_internal) continue;
    if (machine.tables().size(id) > 0 || std::ranges::count(failed, table.name, &FailedWork::handler) > 0) names.insert(table.name);
  }
  return names;
}

std::string version_command(const Machine& machine, std::uint32_t version, std::string_view schema) {
  const lockstep::detail::Definition& definition = machine.schema().definition();
  const std::string hooks = encode_hooks(hooks_up_to(definition, version), schema);
  return encode({CommandKind::set_version, machine.build(), version, definition.name, hooks});
}

// The leader of a new cluster does not wait for absent founders, so it takes its own schema if their version is its own.
bool founds_with_schema(const Machine& machine, std::uint32_t target) {
  return !machine.is_founded() && machine.state().follows_schema() && target == machine.declared_schema().version;
}

// Chooses the next version of a new cluster. SchemaMonitor raises that of a running or restored one.
std::optional<std::uint32_t> next_version(const Machine& machine, std::uint32_t target) {
  const lockstep::detail::Definition& definition = machine.schema().definition();
  if (machine.is_founded() || must_wait(machine, false)) return std::nullopt;
  std::uint32_t version = next_stop(machine, target);
  if (!founds_with_schema(machine, target)) {
    if (machine.stored_schema() != nullptr) return std::nullopt;
    // Only a schema could tell this new cluster from an old one.
    version = std::max(version, std::min(definition.oldest_version, target));
  }
  return drop_obstacle(machine, schema_at(machine, version)) ? std::nullopt : std::optional(version);
}

// The cluster has taken the first of several steps to a build's version.
bool is_under_way(const StoredSchema* stored) {
  return stored != nullptr && !stored->builds.empty() && stored->builds.back().version > stored->version;
}

bool has_crashed(const Machine& machine, std::string_view handler) { return !machine.crash_tables().crashes_of(handler).crashes.empty(); }

// A new cluster serves once each hook has succeeded or was discarded.
bool may_serve(const Machine& machine, bool has_target, bool has_step) {
  if (has_target && !has_failed_hook(machine)) return true;
  if (has_step || machine.header().version == 0) return false;
  // It waits for another build, or a drop waits for work, which only a running cluster does.
  return !must_wait(machine, false) && machine.header().version >= machine.declared_schema().oldest_version;
}

}  // namespace

std::vector<std::string> awaited_tasks(const Machine& machine) {
  const lockstep::detail::Definition& definition = machine.schema().definition();
  const std::uint32_t next = next_stop(machine, definition.version);
  std::vector<std::string> awaited;
  for (const std::string& name : begun_tasks(machine)) {
    const auto does_without_it = [&](const lockstep::detail::Drop& drop) {
      return drop.since == next && ((drop.name == name && drop.discards_work) || std::ranges::count(drop.unrelated_tasks, name) > 0);
    };
    const bool is_exempt = std::ranges::count(definition.endless_tasks, name) > 0 || std::ranges::any_of(definition.drops, does_without_it);
    if (!is_exempt && !machine.is_dropped(name)) awaited.push_back(name);
  }
  return awaited;
}

std::string ignore_tasks_command(const Machine& machine, std::string_view name) {
  std::string names;
  for (const std::string& table : begun_tasks(machine)) names += table + " ";
  return encode({CommandKind::ignore_tasks, 0, machine.header().version, name, names});
}

StoredSchema schema_at(const Machine& machine, std::uint32_t version) {
  StoredSchema stored = machine.stored_schema() != nullptr ? *machine.stored_schema() : StoredSchema{machine.declared_schema().service};
  if (machine.build_check().skipped().schema && !check_fit(stored, machine.declared_schema())) stored = retired_part(std::move(stored));
  StoredSchema next = merge_schemas(stored, machine.declared_schema(), version);

  // The remedy for such an index is another since(), which the schema would forbid.
  for (const std::string& index : unstarted_indexes(machine)) {
    if (!stored.tables.contains(index) && next.tables[index].dropped_since == kNoVersion) next.tables.erase(index);
  }
  // Releases without a schema may have left tables behind. Of an empty index, only `$NAME.state` is left.
  const Tables& tables = machine.tables();
  for (TableId table = machine.schema().stored_schema() + 1; table < tables.table_count(); ++table) {
    if (tables.size(table) == 0) continue;
    StoredTable& left = next.tables[std::string(declared_name(tables.name(table)))];
    left.is_removed = left.is_removed && left.dropped_since != kNoVersion;
  }
  return next;
}

std::vector<std::string> unstarted_indexes(const Machine& machine) {
  std::vector<std::string> names;
  for (const lockstep::detail::IndexDefinition& index : machine.schema().definition().indexes) {
    const std::string& name = machine.tables().name(index.entries);
    if (index.since > machine.header().version || machine.tables().size(index.state) > 0 || machine.is_dropped(name)) continue;
    if (!machine.work().pending_hook()) names.push_back(name);
  }
  return names;
}

bool has_own_schema(const Machine& machine) {
  const StoredSchema* const stored = machine.stored_schema();
  return stored != nullptr && stored->version == machine.declared_schema().version && !stored->builds.empty() &&
         stored->builds.back().hash == machine.declared_hash();
}

std::optional<StoredSchema> next_schema(const Machine& machine) {
  const bool is_ahead = machine.declared_schema().version > machine.header().version;
  const bool waits = is_ahead ? must_wait(machine, true) : machine.versions().is_frozen();
  if (!waits) return planned_schema(machine);

  // What the version waits for may be a migration that needs this build's options.
  const StoredSchema* const stored = machine.stored_schema();
  if (stored == nullptr || machine.versions().is_frozen() || machine.versions().too_old_version() != 0) return std::nullopt;
  if (migrations_with_new_options(*stored, machine.declared_schema()).empty()) return std::nullopt;
  return schema_at(machine, stored->version);
}

std::optional<StoredSchema> schema_with_own_fields(const Machine& machine) {
  const StoredSchema* const stored = machine.stored_schema();
  if (stored == nullptr || stored->format != SchemaFormat::with_history || has_own_schema(machine)) return std::nullopt;
  if (machine.versions().is_frozen() || machine.versions().too_old_version() != 0 || !check_fit(*stored, machine.declared_schema()))
    return std::nullopt;
  StoredSchema next = with_fields_of(*stored, machine.declared_schema());
  if (next.hash() == stored->hash()) return std::nullopt;
  ++next.generation;
  return next;
}

std::optional<StoredSchema> planned_schema(const Machine& machine) {
  if (has_own_schema(machine) || machine.versions().too_old_version() != 0) return std::nullopt;
  return schema_at(machine, next_stop(machine, machine.declared_schema().version));
}

std::optional<DropObstacle> drop_obstacle(const Machine& machine, const StoredSchema& next) {
  return drop_obstacle(machine.schema(), machine.tables(), machine.stored_schema(), next);
}

std::string schema_command(const Machine& machine, const StoredSchema& next) {
  return version_command(machine, next.version, to_text(next));
}

void log_version(const CallContext& context) {
  context.world.observer.log(io::Level::info, "set the service's version: earlier builds cannot run in this cluster",
                             {{"version", static_cast<std::int64_t>(context.machine.header().version)}});
}

node::AgreedLevel service_version(const CallContext& context, std::string_view path) {
  const lockstep::detail::Definition& definition = context.machine.schema().definition();
  const auto current = [&context] { return static_cast<std::uint32_t>(context.machine.header().version); };
  const auto raise_command = [&machine = context.machine](std::uint32_t version, std::uint32_t target) {
    return version_command(machine, version, founds_with_schema(machine, target) ? to_text(schema_at(machine, version)) : "");
  };
  const auto log_raised = [&context] { log_version(context); };
  const auto step = [&context](std::uint32_t target) { return next_version(context.machine, target); };
  const auto is_usable = [&context](bool has_target, bool has_step) { return may_serve(context.machine, has_target, has_step); };
  return {path, definition.version, current, raise_command, log_raised, step, is_usable};
}

bool holds_version(const CallContext& context) {
  const StoredSchema* const stored = context.machine.stored_schema();
  const bool is_finalized = is_under_way(stored) && stored->builds.back().hash == context.machine.declared_hash(stored->format);
  return context.awaits_finalization() && !is_finalized;
}

void describe_upgrade(const CallContext& context, lockstep::UpgradeStatus& status) {
  const Machine& machine = context.machine;
  status.set_version(static_cast<std::uint32_t>(machine.header().version));
  status.set_supported_version(machine.declared_schema().version);
  status.set_schema_hash(machine.declared_hash());
  status.set_lacks_schema(!has_own_schema(machine));
  if (!status.lacks_schema()) return;

  status.set_is_under_way(is_under_way(machine.stored_schema()));
  status.set_awaits_operator(status.awaits_operator() || holds_version(context));
  const std::optional<StoredSchema> next = next_schema(machine);
  status.set_awaits_work(!next || drop_obstacle(machine, *next) || machine.kept_indexes().delays_upgrade());
}

std::optional<std::string> next_upgrade_command(const Machine& machine) {
  if (machine.alarms().is_active(etcdserverpb::CORRUPT)) return std::nullopt;

  // An earlier feature level may have ended the task of a fill. A migration has none while the hook that starts it is parked.
  for (const Fill& fill : machine.state().incomplete_fills()) {
    const std::string& task = machine.tables().name(fill.task);
    if (machine.tables().size(fill.task) == 0 && !has_crashed(machine, task)) return encode({CommandKind::resume_fill, 0, 0, task});
  }

  const std::optional<FailedWork> hook = machine.work().pending_hook();
  if (!hook || awaits_fill(machine) || !machine.schema().has_handler(WorkKind::hook, hook->handler)) return std::nullopt;
  const bool waits = hook->parked ? machine.work().still_waits(*hook->parked, true) : has_crashed(machine, hook->handler);
  return waits ? std::nullopt : std::optional(retry_command(*hook, machine.build()));
}

}  // namespace service
