#include "core/service/state/row_format.h"

#include <algorithm>
#include <cstdint>

#include "core/base/assert.h"
#include "core/base/varint.h"

namespace service::inline lockstep_internal {

std::size_t encoded_size(const RowParts& parts) {
  return base::varint_size(parts.table.size()) + parts.table.size() + base::varint_size(parts.key.size()) + parts.key.size() +
         parts.value.size();
}

void encode_row(const RowParts& parts, std::span<char> row) {
  char* const table = base::put_varint(row.data(), parts.table.size());
  char* const key = base::put_varint(std::ranges::copy(parts.table, table).out, parts.key.size());
  char* const value = std::ranges::copy(parts.key, key).out;
  ASSERT(value + parts.value.size() == row.data() + row.size());
  std::ranges::copy(parts.value, value);
}

std::string encode_row(const RowParts& parts) {
  std::string row(encoded_size(parts), '\0');
  encode_row(parts, row);
  return row;
}

std::optional<RowParts> decode_row(std::string_view row) {
  RowParts parts;
  for (std::string_view* const part : {&parts.table, &parts.key}) {
    const std::uint64_t size = base::take_varint(row).value_or(UINT64_MAX);
    if (size > row.size()) return std::nullopt;
    *part = row.substr(0, size);
    row.remove_prefix(size);
  }
  parts.value = row;
  return parts;
}

bool is_table_row(const sqlite::RowView& row) { return row.id != 0 && row.main == 0 && row.sub == 0 && decode_row(row.value); }

sqlite::BackendOptions for_table_rows(sqlite::BackendOptions options) {
  options.bulk_of = [](std::string_view row) { return decode_row(row).value_or(RowParts()).value; };
  options.appends_rows = true;
  return options;
}

}  // namespace service
