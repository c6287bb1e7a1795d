// core/service/state/key_lookup.h: the steps from a table's keys to its stored rows, which the applied and the frozen tables share.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/key_cursor.h"
#include "core/base/result.h"
#include "core/service/state/row_format.h"
#include "lockstep/definition.h"

namespace service::inline lockstep_internal {

// Returns false if there is no such key.
inline bool move_cursor(base::KeyMap::Cursor& cursor, const base::KeyMap& keys, std::string_view key, lockstep::detail::Seek where) {
  using lockstep::detail::Seek;
  switch (where) {
    case Seek::at_or_after: return cursor.go_to_or_after(keys, key);
    case Seek::after: return cursor.go_after(keys, key);
    case Seek::before: return cursor.go_before(keys, key);
    case Seek::last: break;
  }
  return cursor.go_before(keys, std::nullopt);
}

// `row` is what the store has under the ID that the index has for `key`.
inline base::Result<std::string_view> value_in(const base::Result<std::optional<std::string_view>>& row, std::uint64_t id,
                                               const std::string& table, std::string_view key) {
  if (!row) return base::fail(row.error());
  const std::optional<RowParts> parts = *row ? decode_row(**row) : std::nullopt;
  if (parts && parts->key == key) return parts->value;
  return base::fail(base::Code::damaged, "the store has lost row " + std::to_string(id) + " of the table \"" + table + "\"");
}

}  // namespace service
