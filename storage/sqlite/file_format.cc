#include "storage/sqlite/file_format.h"

namespace sqlite::format::inline lockstep_internal {

std::optional<StoredRow> parse_row(Bucket bucket, std::uint64_t id, Bytes record) {
  constexpr std::uint64_t kEmptyBlob = 12;
  std::size_t at = 0;
  const std::uint64_t header_size = take_sqlite_varint(record, at);
  std::size_t body = header_size;
  if (take_sqlite_varint(record, at) != 0) return std::nullopt;  // the ID is not stored again
  RowView row{bucket, id, 0, 0, {}};
  bool is_pack = false;
  for (std::int64_t* const column : {&row.main, &row.sub}) {
    if (bucket != Bucket::key) break;
    const std::uint64_t type = take_sqlite_varint(record, at);
    if (column == &row.main && type == kEmptyBlob) {
      is_pack = true;
      continue;
    }
    if (type == 0 || type == 7 || type > 9) return std::nullopt;
    const std::size_t size = column_size(type);
    const std::uint64_t sign = size == 0 ? 0 : std::uint64_t{1} << (8 * size - 1);
    *column = type == 9 ? 1 : static_cast<std::int64_t>((big_endian(record, body, size) ^ sign) - sign);
    body += size;
  }
  const std::uint64_t type = take_sqlite_varint(record, at);
  if (type < 12 || at != header_size || body > record.size() || column_size(type) != record.size() - body) return std::nullopt;
  row.value = {record.data() + body, record.size() - body};
  const bool is_text = type % 2 == 1;
  if (is_pack && is_text) return std::nullopt;
  return StoredRow{row, is_text, is_pack};
}

}  // namespace sqlite::format
