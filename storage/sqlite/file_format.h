// storage/sqlite/file_format.h: the parts of SQLite's file format that we read without SQLite. Section numbers are those of its document.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "storage/sqlite/backend.h"
#include "storage/sqlite/page.h"

namespace sqlite::format::inline lockstep_internal {

using Bytes = std::span<const char>;

inline constexpr std::size_t kUsable = kPageContentBytes;
inline constexpr char kInnerPage = 0x05;  // the type of a table's inner page, §1.6
inline constexpr char kLeafPage = 0x0d;
inline constexpr std::size_t kPagesPerPointerMap = kUsable / 5 + 1;  // including the map, §1.8

// Bytes past the end read as zero.
inline std::uint64_t big_endian(Bytes bytes, std::size_t at, std::size_t width) {
  std::uint64_t value = 0;
  for (std::size_t i = at; i < at + width; ++i) value = value << 8U | (i < bytes.size() ? static_cast<std::uint8_t>(bytes[i]) : 0U);
  return value;
}

inline std::uint64_t take_sqlite_varint(Bytes bytes, std::size_t& at) {
  std::uint64_t value = 0;
  for (int i = 0; i < 8; ++i) {
    const std::uint64_t byte = big_endian(bytes, at++, 1);
    value = value << 7U | (byte & 0x7fU);
    if (byte < 0x80U) return value;
  }
  return value << 8U | big_endian(bytes, at++, 1);
}

// The bytes of a column with this serial type (§2.1).
inline std::uint64_t column_size(std::uint64_t type) {
  static constexpr std::array<std::uint64_t, 12> kWidths = {0, 1, 2, 3, 4, 6, 8, 8};
  return type < kWidths.size() ? kWidths[type] : (type - 12) / 2;
}

// How much of a record of this size is stored in its leaf. The rest is on overflow pages (§1.6).
inline std::uint64_t local_size(std::uint64_t size) {
  constexpr std::uint64_t kLocalMax = kUsable - 35;
  constexpr std::uint64_t kLocalMin = (kUsable - 12) * 32 / 255 - 23;
  const std::uint64_t local = size <= kLocalMax ? size : kLocalMin + (size - kLocalMin) % (kUsable - 4);
  return local <= kLocalMax ? local : kLocalMin;
}

struct StoredRow {
  RowView row;
  bool is_reference = false;  // its value is one (volume_format.h)
  bool is_pack = false;       // pack_format.h
};

// §2.1. The value points into `record`. Returns nullopt unless the record has the columns of that bucket.
std::optional<StoredRow> parse_row(Bucket bucket, std::uint64_t id, Bytes record);

}  // namespace sqlite::format
