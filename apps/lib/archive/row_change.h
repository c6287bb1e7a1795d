// apps/lib/archive/row_change.h: the rows that an entry of a service changes, as `archive list` and `archive rehearse` show them.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/service/inspect/catalog.h"
#include "core/service/outcome.h"

namespace archive::inline lockstep_internal {

struct RowChange {
  std::string_view table;
  std::string_view key;
  std::optional<std::string_view> value;  // nullopt: the row is erased

  bool operator==(const RowChange&) const = default;
};

// The changes in their order, up to the first malformed one. They point into the outcome's bytes.
std::vector<RowChange> changes_in(const service::LoggedOutcome& outcome);

// A line as `dump` writes it and `edit` reads it: `{"table":"rows","key":"a","value":"b"}`, or with `"erase":true`.
std::string change_json(const std::vector<service::TableInfo>& catalog, const RowChange& change, bool with_value = true);

}  // namespace archive
