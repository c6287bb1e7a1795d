// core/service/state/row_format.h: how a table's row is stored in the bucket `key` (docs/formats/service.md).
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "storage/sqlite/backend.h"

namespace service::inline lockstep_internal {

struct RowParts {
  std::string_view table;
  std::string_view key;
  std::string_view value;
};

std::string encode_row(const RowParts& parts);
std::size_t encoded_size(const RowParts& parts);
// Fills `row`, which has that size.
void encode_row(const RowParts& parts, std::span<char> row);
// Splits the value of a row of the bucket `key`. nullopt: it is not a table's row.
std::optional<RowParts> decode_row(std::string_view row);
// Whether a row of the bucket `key` has the form of a table's row.
bool is_table_row(const sqlite::RowView& row);
// Returns the options for a store with such rows.
sqlite::BackendOptions for_table_rows(sqlite::BackendOptions options);

}  // namespace service
