#include "core/service/state/state.h"

#include <utility>

#include "core/base/assert.h"
#include "core/node/level_list.h"
#include "core/service/state/store.h"

namespace service::inline lockstep_internal {

State::Evaluation::Evaluation(State& state) : state_(state) {
  ASSERT(state.pending_ == nullptr);
  ASSERT(state.definition().run.rows == nullptr);
  state.pending_ = &state.store().pending();
  state.pending_->begin_entry(state.store().header());
}

Store& State::store() const { return static_cast<Store&>(stores_.current()); }

PendingState& State::pending() const {
  ASSERT(pending_ != nullptr);
  return *pending_;
}

const Header& State::header() const { return pending_ != nullptr ? pending_->header() : store().header(); }

Draft& State::tables() const { return pending_ != nullptr ? pending_->rows() : store().scratch(); }

const SchemaInUse& State::schema_in_use() const {
  return pending_ != nullptr && pending_->schema() != nullptr ? *pending_->schema() : store().schema_in_use();
}

void State::use_schema(std::optional<StoredSchema> stored) { pending().use_schema(store().prepare_schema(std::move(stored))); }

std::optional<lockstep::Time> State::expiry_of_key(std::uint64_t id) const {
  if (pending_ == nullptr) return store().key_index().expiry_of(id);
  const std::optional<lockstep::Time> expiry = pending_->expiry_of_key(id).or_else([&] { return store().key_index().expiry_of(id); });
  return expiry && tables().contains(schema_.keys(), key_row({*expiry, id})) ? expiry : std::nullopt;
}

bool State::logs_outcomes() const { return stores_.current().members().level() >= node::Level::release_0_7; }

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

}  // namespace service
