#include "core/service/recovery/unfinished_work.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "core/base/utf8.h"
#include "core/service/leader/versions.h"
#include "core/service/state/migrations.h"

namespace service::inline lockstep_internal {

namespace {

void add_unfinished(std::vector<UnfinishedWork>& all, const std::string& kind, const std::string& name, std::uint64_t count,
                    std::string_view reason) {
  if (count == 0) return;
  const std::string text = base::to_valid_utf8(name);
  const auto same =
      std::find_if(all.begin(), all.end(), [&](const UnfinishedWork& one) { return one.kind() == kind && one.name() == text; });
  if (same != all.end()) return same->set_count(same->count() + count);

  UnfinishedWork& work = all.emplace_back();
  work.set_kind(kind);
  work.set_name(text);
  work.set_count(count);
  work.set_reason(base::to_valid_utf8(reason));
}

std::string_view cause_text(FailureCause cause) {
  switch (cause) {
    case FailureCause::error: break;
    case FailureCause::crash: return "its handler has crashed";
    case FailureCause::wait:
      return "it waits for an index, a migration or an earlier hook; if the next version abandons that migration, discard the hook";
  }
  return "its handler has failed, and the member that led has logged the error";
}

std::string parked_text(const std::string& reason) {
  if (reason == kParkedWhileDisabled) return "their handler is disabled";
  return is_lack_of_space(reason) ? "the store or a disk is full" : "the index or migration " + reason.substr(1) + " is not complete";
}

void add_schema_work(const CallContext& context, std::vector<UnfinishedWork>& all) {
  const Machine& machine = context.machine;
  const Tables& tables = machine.tables();
  const bool is_upgrading = machine.is_founded() && !has_own_schema(machine) && !holds_version(context);
  // A migration has an item of its own, which says what the version waits for.
  const auto is_awaited = [](const Fill& fill) { return fill.is_migration && fill.is_needed; };
  if (is_upgrading && std::ranges::none_of(machine.state().incomplete_fills(), is_awaited)) {
    const lockstep::detail::Definition& definition = machine.schema().definition();
    const std::optional<StoredSchema> next =
        definition.drops.empty() && definition.migrations.empty() ? std::nullopt : planned_schema(machine);
    const std::optional<DropObstacle> obstacle = next ? drop_obstacle(machine, *next) : std::nullopt;
    const bool is_ahead = machine.declared_schema().version > machine.header().version;
    const std::vector<std::string> awaited = is_ahead ? awaited_tasks(machine) : std::vector<std::string>();
    const std::string loss = next ? loss_text(tables, *next, next->version) : "";
    for (const std::string& name : awaited)
      add_unfinished(all, "awaited", name, 1, "a hook may have started these tasks as a migration" + loss);
    if (obstacle) add_unfinished(all, obstacle->is_running_task ? "migrating" : "drop", obstacle->table, 1, obstacle->reason);
    else if (awaited.empty())
      add_unfinished(all, "upgrade", "", 1, "the cluster does not have the version or the schema of this member's build yet");
  }
  for (TableId table = 0; table < tables.table_count(); ++table) {
    const std::string& name = tables.name(table);
    if (is_internal_table(name)) continue;
    if (machine.is_dropped(name)) add_unfinished(all, "erasing", name, machine.header().is_held ? 0 : tables.size(table), "it is dropped");
    else if (machine.declared_schema().find(name) == nullptr)
      add_unfinished(all, "undeclared", name, tables.size(table), "this build lacks it");
  }
  for (const TableId table : machine.schema().definition().run.used_after_drop) {
    add_unfinished(all, "dropped-in-use", tables.name(table), 1, "a handler or a gauge has used it after its drop");
  }
  for (const std::string& index : unstarted_indexes(machine)) {
    add_unfinished(all, "wrong-index", index, 1, "it was added without a new version, so writes ignore it; give it since() a new one");
  }
  for (const auto& [position, scan] : machine.kept_indexes().scans()) {
    const std::string& name = machine.schema().definition().migrations[position].name;
    if (!scan.fault.empty()) add_unfinished(all, "untrue-claim", name, 1, scan.fault);
    else if (scan.next_key) add_unfinished(all, "checking-claim", name, 1, "this member checks its keeps_indexes() for all rows");
  }
  add_unfinished(all, "comparing", "", machine.build_check().rows_left(), "this member compares its rows with a new build's functions");
  const SkippedChecks& skipped = context.machine.build_check().skipped();
  if (skipped.schema) add_unfinished(all, "unchecked", "schema", 1, "a flag turns this check off");
  if (skipped.replay) add_unfinished(all, "unchecked", "replay", 1, "a flag turns this check off");
  if (skipped.indexes) add_unfinished(all, "unchecked", "index", 1, "a flag turns this check off");
}

}  // namespace

std::vector<UnfinishedWork> unfinished_work(const CallContext& context, const std::list<OutboxSender>& senders) {
  const Machine& machine = context.machine;
  const Tables& tables = machine.tables();
  const std::vector<Deadline> parked = first_parked(machine.schema(), tables);
  std::vector<UnfinishedWork> all;
  if (!machine.is_founded()) add_unfinished(all, "founding", "", 1, "a new cluster runs all hooks before any call");
  if (machine.header().holds_only_outboxes) add_unfinished(all, "held-outboxes", "", 1, "a restore holds all outboxes");
  else if (machine.header().is_held) add_unfinished(all, "held", "", 1, "a restore holds all timers, tasks and outboxes");

  for (const Fill& fill : machine.state().incomplete_fills()) {
    if (!fill.is_needed) continue;
    const std::string name(fill.name);
    const auto has_failed = [&](const Deadline& first) { return first.table == tables.name(fill.task) && is_failure(first.reason); };
    const bool is_running = tables.size(fill.task) > 0 && std::ranges::none_of(parked, has_failed);
    if (fill.is_migration) add_unfinished(all, is_running ? "converting" : "migration", name, 1, {});
    else if (is_running) add_unfinished(all, "filling", name, 1, "it is being filled");
    else add_unfinished(all, "index", name, 1, "a step of its filling has crashed or failed");
  }

  for (const FailedWork& failed : machine.work().failed()) {
    const std::string_view reason = machine.schema().has_work_handler(failed.handler)
                                        ? cause_text(failed.cause)
                                        : "this build lacks its handler; declare that again, or use `lockstep crashes discard-work`";
    add_unfinished(all, failed.is_pending_hook() ? "hook" : "failed", failed.handler, 1, reason);
  }
  add_unfinished(all, "lost", "", machine.work().earlier().list().lost_count(), "the list of failed work had no space for it");

  // Only the leader knows whether the timers that were parked for space may run again.
  const bool may_grow = context.leadership.leader() == machine.member() && context.allows(Growth::reserve);
  for (const Deadline& first : parked) {
    const bool is_listed_above = first.reason == kParkedWhileHeld || is_failure(first.reason) || first.owner == WorkOwner::hook;
    if (is_listed_above || !machine.work().still_waits(first, may_grow)) continue;
    add_unfinished(all, "timers", first.table, 1, parked_text(first.reason));
  }

  for (const OutboxSender& sender : senders) {
    const OutboxSender::Trouble trouble = sender.trouble();
    add_unfinished(all, trouble.is_lasting ? "outbox" : "retrying", sender.name(), trouble.count, trouble.last_error);
  }
  add_schema_work(context, all);
  return all;
}

base::Status explain_migration(Machine& machine, UnfinishedWork& work) {
  if (work.kind() != "converting" && work.kind() != "migration") return {};
  const MigrationDefinition& migration =
      *std::ranges::find(machine.schema().definition().migrations, work.name(), &MigrationDefinition::name);
  const base::Result<std::optional<MigrationProgress>> progress = progress_of(machine, migration);
  if (!progress) return base::fail(progress.error());
  const bool waits_for_space = std::ranges::any_of(first_parked(machine.schema(), machine.tables()), [&](const Deadline& first) {
    return first.table == machine.tables().name(migration.fill) && is_lack_of_space(first.reason);
  });
  const base::Result<std::string> why = work.kind() == "migration" ? why_stopped(machine, migration)
                                        : waits_for_space          ? "it waits for space"
                                                                   : "it is running";
  if (!why) return base::fail(why.error());

  work.set_reason(base::to_valid_utf8(*why) + " (" + to_text(progress->value_or(MigrationProgress()).counts) + "; \"" +
                  machine.tables().name(migration.source) + "\" has " + std::to_string(machine.tables().size(migration.source)) + ")");
  return {};
}

base::Status add_migration_metrics(Machine& machine, node::MetricsText& text) {
  for (const MigrationDefinition& migration : machine.schema().definition().migrations) {
    const base::Result<std::optional<MigrationProgress>> progress = progress_of(machine, migration);
    if (!progress) return base::fail(progress.error());
    if (!*progress) continue;

    const auto add = [&](std::string_view rows, std::uint64_t count) {
      text.gauge("lockstep_service_migration_rows", "Rows that a migration has read, written and omitted, and rows in its source.", count,
                 {{"migration", migration.name}, {"rows", std::string(rows)}});
    };
    add("read", (*progress)->counts.read);
    add("written", (*progress)->counts.written);
    add("omitted", (*progress)->counts.omitted);
    add("source", machine.tables().size(migration.source));
  }
  return {};
}

void add_work_metrics(const std::vector<UnfinishedWork>& work, node::MetricsText& text) {
  for (const UnfinishedWork& one : work) {
    text.gauge("lockstep_service_unfinished_work", "Hooks, fills, timers, tasks and outbox requests that wait or have failed.", one.count(),
               {{"kind", one.kind()}, {"name", one.name()}});
  }
}

}  // namespace service
