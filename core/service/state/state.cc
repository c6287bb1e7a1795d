#include "core/service/state/state.h"

#include <algorithm>

namespace service::inline lockstep_internal {

// The comparison makes every build agree with a stored schema on these two. Without one, the version says that all members declare them.
bool State::is_dropped(std::string_view table) const {
  if (const StoredSchema* const stored = binding_schema()) return stored->is_dropped(table);
  const StoredTable* const declared = declared_.find(table);
  return declared != nullptr && declared->dropped_since <= header().version;
}

bool State::is_retired(std::string_view method) const {
  if (const StoredSchema* const stored = binding_schema()) return stored->is_retired(method);
  const auto declared = declared_.writes.find(method);
  return declared != declared_.writes.end() && declared->second.until <= header().version;
}

bool State::has_effect(const lockstep::detail::MigrationDefinition& migration) const {
  return migration.since <= header().version && header().version < end_version(definition(), migration);
}

void State::set_migration_options() const {
  auto agreed = definition().run.agreed.begin();
  for (const lockstep::detail::MigrationDefinition& migration : definition().migrations) {
    const StoredTable* const stored = binding_schema() != nullptr ? binding_schema()->find(migration.name) : nullptr;
    *agreed++ = stored != nullptr ? stored->options : migration.declared;
  }
}

std::vector<Fill> State::incomplete_fills() const {
  const auto is_complete = [this](TableId state) { return tables().contains(state, lockstep::detail::kFillCompleteRow); };
  std::vector<Fill> incomplete;
  for (const lockstep::detail::IndexDefinition& index : definition().indexes) {
    const bool is_active = tables().contains(index.state, lockstep::detail::kIndexActiveRow);
    if (is_active && !is_complete(index.state)) incomplete.push_back({definition().tables[index.entries].name, index.fill});
  }
  for (const lockstep::detail::MigrationDefinition& migration : definition().migrations) {
    if (has_effect(migration) && !is_complete(migration.state))
      incomplete.push_back({migration.name, migration.fill, true, !declared_.is_abandoned(migration.name)});
  }
  return incomplete;
}

void State::on_key_changed(std::string_view row_key, std::optional<std::string_view> value) {
  if (value) return store().key_index().on_stored(row_key, *value);
  const lockstep::Time expiry = store().key_index().on_erased(row_key);
  if (earlier() == nullptr) header().keys_erased_until = std::max(header().keys_erased_until, expiry);
}

void State::commit(std::uint16_t method) {
  Store& own = store();
  Header& header = own.header();
  const base::LogIndex entry = own.backend().applied().next();
  ++header.write_count;
  own.tables().commit([&](TableId table, std::string_view key, std::optional<std::string_view> value, std::uint64_t hash) {
    if (on_key_) on_key_(table, key);
    if (on_change_) on_change_(own.tables().name(table), key, value);
    if (table == schema_.keys()) on_key_changed(key, value);
    header.changes = base::mix64(header.changes, hash);
    history_.add(entry, method, table, hash);
    if (listener_ != nullptr && table < schema_.own_table_count()) listener_->on_changed(table, key, value.has_value());
  });
}

}  // namespace service
