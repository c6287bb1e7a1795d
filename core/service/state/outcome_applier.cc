#include "core/service/state/outcome_applier.h"

#include <algorithm>
#include <span>
#include <string>

#include "core/base/hash.h"
#include "io/work_list.h"
#include "lockstep/encoding.h"

namespace service::inline lockstep_internal {

base::Status OutcomeApplier::apply(Store& store, const LoggedOutcome& outcome, bool is_from_leader) {
  Header& header = store.header();
  header.write_count = std::max(header.write_count, outcome.based_on) + outcome.write_count;
  if (!outcome.header.empty()) {
    const std::optional<Header> decided = decode_header(outcome.header);
    if (!decided) return schema_.foreign_command();
    header.take_decisions(*decided);
  }

  // An entry that this member has just evaluated has paid for its rows.
  if (is_from_leader) budget_.pay(io::Work::kilobyte, outcome.changes.size() / 1024);
  std::size_t change_count = 0;
  for (std::string_view changes = outcome.changes; !changes.empty();) {
    const base::Result<std::size_t> count = apply_some(store, changes, is_from_leader);
    if (!count) return base::fail(count.error());
    change_count += *count;
  }
  if (is_from_leader && change_count > kChangesWithoutTombstoneMax) store.tables().allow_tombstone();

  // A release without schemas has raised the version.
  if (store.stored_schema() != nullptr && store.stored_schema()->version != header.version) store.use_schema(std::nullopt);
  if (listener_ != nullptr) notify(outcome);
  return {};
}

// Removes the first few of `changes`, applies them, and returns their count. Most of a put's time is the wait for its cached row, and here
// those waits overlap.
base::Result<std::size_t> OutcomeApplier::apply_some(Store& store, std::string_view& changes, bool is_from_leader) {
  Tables& tables = store.tables();
  std::size_t count = 0;
  for (; count < changes_.size() && !changes.empty(); ++count) {
    const std::optional<LoggedChange> logged = take_change(changes);
    const std::optional<RowParts> parts = logged ? decode_row(logged->row) : std::nullopt;
    if (!parts) return base::fail(schema_.foreign_command().error());
    changes_[count] = {*logged, *parts};
    keys_[count] = {tables.find_or_add(parts->table), parts->key};
  }
  if (is_from_leader) {
    budget_.pay(io::Work::row_added, count);
    if (count > 1) tables.cache().prefetch(std::span(keys_).first(count));
  }
  for (std::size_t i = 0; i < count; ++i) {
    if (base::Status applied = apply_change(store, keys_[i].table, changes_[i], is_from_leader); !applied)
      return base::fail(applied.error());
  }
  return count;
}

base::Status OutcomeApplier::apply_change(Store& store, TableId table, const Change& change, bool is_from_leader) {
  const auto& [logged, parts] = change;
  Tables& tables = store.tables();
  const bool existed = logged.is_put ? tables.put(table, parts, logged.row, logged.is_cached) : tables.erase(table, parts.key);
  if (checks_keys_) tables.check_key(table, parts.key);

  // No handler of a follower reads its rows, so only this shows that it has lost or gained a key.
  const std::uint64_t kind = (logged.is_put ? 0U : 1U) | (is_from_leader && existed ? 2U : 0U);
  store.header().changes = base::mix64(store.header().changes, base::hash64(logged.row, kind));

  if (on_key_) on_key_(table, parts.key);
  if (on_change_) on_change_(tables.name(table), parts.key, logged.is_put ? std::optional(parts.value) : std::nullopt);
  return follow_change(store, table, parts, logged.is_put);
}

// Updates what the member derives from that row.
base::Status OutcomeApplier::follow_change(Store& store, TableId table, const RowParts& parts, bool is_put) {
  if (table < schema_.own_table_count()) {
    if (listener_ != nullptr) listener_->on_changed(table, parts.key, is_put);
  } else if (table == schema_.keys()) {
    is_put ? store.key_index().on_stored(parts.key, parts.value) : store.key_index().on_erased(parts.key);
  } else if (table == schema_.sessions() && !is_put) {
    if (std::uint64_t id = 0; listener_ != nullptr && lockstep::detail::decode(parts.key, id)) listener_->on_session_changed(id);
  } else if (table == schema_.stored_schema() && is_put) {
    base::Result<StoredSchema> stored = parse_schema(parts.key);
    if (!stored) return schema_.foreign_command();
    store.use_schema(std::move(*stored));
  }
  return {};
}

// Conditions have the numbers of one build.
void OutcomeApplier::notify(const LoggedOutcome& outcome) {
  if (outcome.wakes_all || (!outcome.conditions.empty() && outcome.build != build_)) return listener_->on_all_changed();
  std::string_view conditions = outcome.conditions;
  while (const std::optional<std::string_view> condition = take_condition(conditions)) listener_->on_notified(*condition);
}

}  // namespace service
