#include "core/service/state/drops.h"

#include <algorithm>
#include <utility>

#include "core/service/state/earlier/failed_list.h"

namespace service::inline lockstep_internal {

namespace {

constexpr std::string_view kHasFailedWork = "it has failed work; retry or discard that, as `lockstep crashes list` shows it";

std::size_t rows_in(const TableKeys& tables, std::string_view name) { return tables.find(name) ? tables.size(*tables.find(name)) : 0; }

struct Unfinished {
  std::vector<FailedWork> failed;
  std::uint64_t lost_count = 0;
};

// Nothing says which tables a task reads, so any may be a migration of this one. That includes tasks that the same version discards.
std::optional<DropObstacle> why_rows_stay(const Unfinished& work, const TableKeys& tables, const StoredSchema& after,
                                          const std::string& name) {
  const auto may_need_it = [&](const std::string& handler) {
    const StoredTable* const tasks = after.find(handler);
    const bool may_run = tasks != nullptr && tasks->kind == TableKind::tasks && tasks->dropped_since >= after.find(name)->dropped_since;
    return may_run && !after.find(name)->unrelated_tasks.contains(handler);
  };
  const std::string loss = loss_text(tables, after, after.find(name)->dropped_since);

  for (const FailedWork& failed : work.failed) {
    if (failed.kind != WorkKind::hook && !may_need_it(failed.handler)) continue;
    return DropObstacle{name, "work of " + failed.handler + " has failed, and may be its migration; remove the cause, and retry it" + loss};
  }
  const auto running =
      std::ranges::find_if(after.tables, [&](const auto& one) { return may_need_it(one.first) && rows_in(tables, one.first) > 0; });
  if (running != after.tables.end()) {
    return DropObstacle{
        name, "the tasks \"" + running->first + "\" may be copying it; let them finish, or name unrelated ones with despite_tasks()" + loss,
        true};
  }
  if (work.lost_count == 0) return std::nullopt;
  return DropObstacle{name, "failed work is lost, and may have been its migration; see `lockstep crashes list`" + loss};
}

std::optional<DropObstacle> why_work_stays(const Unfinished& work, const TableKeys& tables, const StoredSchema& after,
                                           const std::string& name) {
  if (std::ranges::count(work.failed, name, &FailedWork::handler) > 0) return DropObstacle{name, std::string(kHasFailedWork)};
  if (!after.find(name)->discards_work && rows_in(tables, name) > 0) {
    return DropObstacle{name, "it has pending work; let that finish, erase it with `edit`, or add discard_pending_work() to its drop()",
                        after.find(name)->kind == TableKind::tasks};
  }
  return std::nullopt;
}

// Earlier feature levels drop such a table despite the work in their list.
std::optional<DropObstacle> why_unknown_table_stays(const Unfinished& work, const std::string& name) {
  const auto is_parked_in_it = [&name](const FailedWork& failed) { return failed.parked && failed.handler == name; };
  if (std::ranges::none_of(work.failed, is_parked_in_it)) return std::nullopt;
  return DropObstacle{name, std::string(kHasFailedWork)};
}

// A leader never asks for this while the migration runs. But a cluster without a stored schema may have passed its version without it.
std::optional<DropObstacle> why_migration_stays(const TableKeys& tables, const StoredSchema& after, const std::string& name) {
  const std::optional<TableId> state = tables.find("$" + name + ".state");
  if (after.find(name)->dropped_since <= after.oldest_version) return std::nullopt;
  if ((state && tables.contains(*state, lockstep::detail::kFillCompleteRow)) || after.is_abandoned(name)) return std::nullopt;
  return DropObstacle{after.find(name)->table, "its migration \"" + name +
                                                   "\" has not visited every row; if the cluster has passed version " +
                                                   std::to_string(after.find(name)->since) + " without it, give it a new version"};
}

}  // namespace

std::string loss_text(const TableKeys& tables, const StoredSchema& planned, std::uint32_t version) {
  std::string rows;
  for (const auto& [name, table] : planned.tables) {
    const std::size_t count = rows_in(tables, name);
    const bool will_be_dropped = table.dropped_since >= version && table.dropped_since != kNoVersion;
    if (!will_be_dropped || count == 0 || table.has_work() || table.kind == TableKind::index) continue;
    rows += (rows.empty() ? "the " : " and the ") + std::to_string(count) + " rows of \"" + name + "\"";
  }
  return rows.empty() ? "" : ". If you discard that work, the leader erases " + rows + ", whether they are copied or not";
}

// Tables come first, because the advice for the tasks of their migration would cost their rows.
std::optional<DropObstacle> drop_obstacle(const Schema& schema, const TableKeys& tables, const StoredSchema* before,
                                          const StoredSchema& after) {
  std::optional<Unfinished> work;  // decoded once, and only for a drop
  std::optional<DropObstacle> first;
  for (const auto& [name, table] : after.tables) {
    if (!after.is_dropped(name) || (before != nullptr && before->is_dropped(name))) continue;
    if (!work) work = Unfinished{failed_work(schema, tables), FailedList(schema, tables).lost_count()};
    std::optional<DropObstacle> obstacle;
    if (table.is_migration()) obstacle = why_migration_stays(tables, after, name);
    else if (table.kind == TableKind::unknown) obstacle = why_unknown_table_stays(*work, name);
    else obstacle = table.has_work() ? why_work_stays(*work, tables, after, name) : why_rows_stay(*work, tables, after, name);
    if (obstacle && table.is_plain()) return obstacle;
    if (!first) first = std::move(obstacle);
  }
  return first;
}

std::vector<TableId> unerased_tables(const TableKeys& tables, const StoredSchema& stored) {
  std::vector<TableId> found;
  for (TableId table = 0; table < tables.table_count(); ++table) {
    if (tables.size(table) > 0 && stored.is_dropped(tables.name(table))) found.push_back(table);
  }
  return found;
}

bool has_deadlines(const StoredSchema& stored, std::string_view table) {
  const StoredTable* const found = stored.find(table);
  return found != nullptr ? found->kind == TableKind::timers || found->kind == TableKind::tasks : table.ends_with(".fill");
}

void erase_dropped(Transaction& rows, const TableKeys& tables, const StoredSchema& stored, std::string_view table, std::uint64_t count) {
  const std::optional<TableId> id = tables.find(table);
  if (!id || !stored.is_dropped(table)) return;
  const bool are_timers = has_deadlines(stored, table);
  for (std::uint64_t erased = 0; erased < count && tables.size(*id) > 0; ++erased) {
    const std::string key(*rows.seek(*id, {}, lockstep::detail::Seek::at_or_after));
    if (are_timers) rows.set_timer(*id, key, std::nullopt);
    else rows.erase(*id, key);
  }
}

}  // namespace service
