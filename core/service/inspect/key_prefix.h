// core/service/inspect/key_prefix.h: turns the key prefix that an operator types into a range of encoded keys.
//
//   key     text             selects
//   string  ann              the keys that begin with it
//   tuple   ["ann",7]        the keys that begin with these whole elements, written as row_json.h writes them
//   tuple   ann              the same as ["ann"]
//   other   42               that key
//
// An empty text selects all keys.
#pragma once

#include <string_view>

#include "core/base/result.h"
#include "core/service/inspect/catalog.h"
#include "lockstep/scan.h"

namespace service::inline lockstep_internal {

// Fails with `invalid` and a message that shows the form of the table's keys.
base::Result<lockstep::detail::KeyRange> parse_key_prefix(const TableInfo& table, std::string_view text);

inline bool is_within(const lockstep::detail::KeyRange& range, std::string_view key) {
  return key >= range.first && (!range.end || key < *range.end);
}

}  // namespace service
