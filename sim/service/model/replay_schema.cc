// The part of the replay (replay.h) that stores the schema, drops tables and edits rows.
//
// It takes the drops from the service's own declarations, where members take them from the stored schema.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/hash.h"
#include "core/node/parse.h"
#include "core/service/evolution/edits.pb.h"
#include "sim/service/model/migration_check.h"
#include "sim/service/model/replay.h"

namespace sim::service::inline lockstep_internal {

bool Replay::does_drop_wait(std::uint64_t version) const {
  const auto has_rows = [this](const std::string& name) {
    return reference_.tables().contains(name) && !reference_.tables().at(name).empty();
  };
  for (const lockstep::detail::Drop& drop : definition_.drops) {
    const lockstep::detail::TableDefinition* const table = find_table(definition_, drop.name);
    if (drop.since <= version_ || drop.since > version || table == nullptr) continue;
    if (table->on_timer || find_outbox(definition_, drop.name) != nullptr) {
      if (has_failed_work(drop.name) || (!drop.discards_work && has_rows(drop.name))) return true;
      continue;
    }
    for (const lockstep::detail::TableDefinition& tasks : definition_.tables) {
      if (!tasks.has_tasks || tasks.is_internal || tasks.dropped_since < drop.since) continue;
      if (std::ranges::count(drop.unrelated_tasks, tasks.name) == 0 && (has_rows(tasks.name) || has_failed_work(tasks.name))) return true;
    }
    if (first_parked_hook()) return true;
  }
  return false;
}

// This follows single tasks, where members follow whole tables.
void Replay::note_begun_tasks(const Execution& execution) {
  for (const WorkName& started : execution.timers) {
    const lockstep::detail::TableDefinition* const table = find_table(definition_, started.first);
    if (table->has_tasks && !table->is_internal) begun_.insert(started);
  }
}

bool Replay::has_upgrade_work() const {
  const auto is_fill = [](const auto& timer) { return timer.first.first.ends_with(".fill"); };
  return !begun_.empty() || first_parked_hook() || std::ranges::any_of(timers_, is_fill);
}

void Replay::check_overtaking(std::uint32_t version) {
  for (const MigrationDefinition& migration : definition_.migrations) {
    if (is_unfinished(definition_, migration, reference_.tables(), version_) && !is_abandoned(definition_, migration))
      effect_.problem = "raises the version before a migration has visited every row";
  }
  // Only a leader that awaits tasks makes a schema with a history.
  if ((!is_founded_ && !is_restored_) || !schema_ || schema_->format != ::service::SchemaFormat::with_history) return;
  for (const WorkName& task : begun_) {
    const auto does_without_it = [&](const lockstep::detail::Drop& drop) {
      const bool names_it = (drop.name == task.first && drop.discards_work) || std::ranges::count(drop.unrelated_tasks, task.first) > 0;
      return drop.since <= version && names_it;
    };
    if (std::ranges::count(definition_.endless_tasks, task.first) == 0 && std::ranges::none_of(definition_.drops, does_without_it))
      effect_.problem = "raises the version before a task that a hook has started is done";
  }
}

// Returns false if the command has no effect.
bool Replay::store_schema(const ::service::Command& command) {
  const std::string text(::service::schema_in(command.payload));
  if (text.empty()) return !schema_;
  base::Result<::service::StoredSchema> next = ::service::parse_schema(text);
  if (!next || to_text(*next) != text || next->format != ::service::SchemaFormat::with_history) {
    effect_.problem = "has no valid schema";
    return false;
  }
  if (next->generation != (schema_ ? schema_->generation : 0) + 1 || command.number < version_ || does_drop_wait(command.number))
    return false;

  if (!schema_) dropped_at_ = entry_.index;
  if (schema_) effect_.changes.push_back({"$schema", to_text(*schema_), std::nullopt});
  effect_.changes.push_back({"$schema", text, std::string()});
  for (const auto& [name, table] : next->tables) {
    if (!table.is_migration()) continue;
    auto& options = reference_.moment.agreed.try_emplace(name, table.options).first->second;
    const bool has_effect = table.since <= version_ && schema_ && !schema_->is_dropped(name);
    if (std::exchange(options, table.options) != table.options && has_effect) forget_crashes("$" + name + ".fill");
  }
  schema_ = std::move(*next);
  ++reference_.moment.index;
  return true;
}

void Replay::drop_tables() {
  for (auto& [name, rows] : reference_.take_dropped_tables()) {
    if (!rows.empty()) dropped_at_ = entry_.index;
    dropped_[name].merge(rows);
  }
}

base::LogIndex Replay::erasing_since() const {
  return std::ranges::all_of(dropped_, [](const auto& table) { return table.second.empty(); }) ? base::LogIndex() : dropped_at_;
}

void Replay::erase_dropped(const std::string& table) {
  effect_.what = "erase the rows of a dropped table";
  if (!dropped_.contains(table)) effect_.problem = "erases rows of a table that is not dropped";
  for (Table& rows = dropped_[table]; !is_held_ && !rows.empty();)
    record_effects(Changes{{table, rows.extract(rows.begin()).key(), std::nullopt}});
}

void Replay::edit(const ::service::Command& command, std::string_view caller) {
  effect_.what = "an operator's edit";
  effect_.is_edited = false;
  lockstep::EditRequest request;
  if (!schema_ || !node::parse(request, command.payload)) {
    effect_.problem = "is no valid edit";
    return;
  }
  const std::uint64_t hash = ::service::request_hash(caller, command.payload);
  if (has_alarm(etcdserverpb::CORRUPT)) return;
  if (is_refused(std::string(::service::kEditHandler), Role::method, hash)) return;

  Changes rows;
  for (const lockstep::EditRequest::Row& row : request.rows()) {
    std::optional<std::string> current = find_row(reference_.tables(), row.table(), row.key());
    if (current && find_table(definition_, row.table())->has_tasks) current->clear();
    if (schema_->is_dropped(row.table()) || row.expected_digest() != (current ? to_text(base::hash128(*current)) : "")) return;
    rows.push_back({row.table(), row.key(), row.erases() ? std::nullopt : std::optional(row.value())});
  }
  const auto is_new = [this](const Change& row) { return row.value && !find_row(reference_.tables(), row.table, row.key); };
  const bool creates_row = std::ranges::any_of(rows, is_new);
  const Execution execution = reference_.edit(rows);
  effect_.has_created_row = creates_row && !execution.changes.empty();
  effect_.is_edited = !execution.changes.empty();
  record_effects(execution.changes);
  for (const Change& row : execution.changes) set_parked({row.table, row.key}, std::nullopt);
}

}  // namespace sim::service
