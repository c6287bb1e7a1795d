#include "core/service/long/frozen_rows.h"

#include "core/base/assert.h"
#include "core/service/state/key_lookup.h"
#include "core/service/state/row_ids.h"
#include "core/service/state/transaction.h"

namespace service::inline lockstep_internal {

FrozenRows::FrozenRows(const lockstep::detail::Definition& definition, const FrozenState& state, sqlite::Rows& store)
    : definition_(definition), state_(state), store_(store), cursors_(state.keys.size()) {
  ASSERT(definition.tables.size() == state.keys.size());
  definition.run.rows = this;
  definition.run.agreed = state.agreed;
}

bool FrozenRows::goes_on() {
  constexpr std::uint64_t kOperationsPerLook = 256;
  if (operation_count_++ % kOperationsPerLook == 0 && store_.is_interrupted()) has_lost_row = true;
  return !has_lost_row;
}

void FrozenRows::begin_operation() {
  if (!goes_on()) lockstep::detail::leave_handler();
}

std::size_t FrozenRows::size(TableId table) {
  begin_operation();
  return state_.keys[table].size();
}

bool FrozenRows::contains(TableId table, std::string_view key) {
  begin_operation();
  return cursors_[table].find(state_.keys[table], key).has_value();
}

std::optional<std::string_view> FrozenRows::get(TableId table, std::string_view key) {
  begin_operation();
  const std::optional<std::string_view> ids = cursors_[table].find(state_.keys[table], key);
  if (!ids) return std::nullopt;
  if (!status_) return std::string_view();

  const std::uint64_t id = RowIds::newest_in(*ids);
  // A lack of memory could leave the store's reader half changed.
  const auto read = [&]() noexcept { return store_.read_appended(id); };
  const base::Result<std::string_view> value = value_in(read(), id, definition_.tables[table].name, key);
  if (value) return *value;
  status_ = base::fail(value.error());
  has_lost_row = true;
  return std::string_view();
}

std::optional<std::string_view> FrozenRows::seek(TableId table, std::string_view key, lockstep::detail::Seek where) {
  begin_operation();
  return move_cursor(cursors_[table], state_.keys[table], key, where) ? std::optional(cursors_[table].key()) : std::nullopt;
}

void FrozenRows::put(TableId table, std::string_view key, std::string_view /*value*/) { erase(table, key); }

bool FrozenRows::erase(TableId table, std::string_view /*key*/) {
  interrupt(changed_by_read(definition_.tables[table].name));
  lockstep::detail::leave_handler();
  return false;
}

void FrozenRows::on_undecodable(TableId table) { interrupt(undecodable_row(definition_.tables[table].name)); }

}  // namespace service
