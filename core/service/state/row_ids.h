// core/service/state/row_ids.h: the IDs of the rows that the store may have for one key of a table, as the index keeps them.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "core/base/assert.h"
#include "core/base/varint.h"

namespace service::inline lockstep_internal {

// Part of the stored format (docs/formats/service.md). Below feature level 15 a key has at most two rows.
inline constexpr std::size_t kRowsPerKeyMax = 5;

// Newest first. The first row has the key's value, and the others are superseded. Empty: the key does not exist.
class RowIds {
 public:
  using Bytes = std::array<char, kRowsPerKeyMax * base::kVarintBytesMax>;

  static RowIds decode(std::string_view bytes) {
    RowIds rows;
    for (const char* at = bytes.data(); at != bytes.data() + bytes.size();) {
      const std::uint64_t number = base::read_varint(at);
      rows.add_older(rows.is_empty() ? number : rows.all().back() - number);
    }
    return rows;
  }
  // The same as decode(bytes).newest().
  static std::uint64_t newest_in(std::string_view bytes) {
    const char* at = bytes.data();
    return base::read_varint(at);
  }
  // The first ID, and then the distance from each to the next. The view is into `bytes`.
  std::string_view encode(Bytes& bytes) const {
    char* end = bytes.data();
    for (std::size_t i = 0; i < count_; ++i) end = base::put_varint(end, i == 0 ? ids_[i] : ids_[i - 1] - ids_[i]);
    return {bytes.data(), static_cast<std::size_t>(end - bytes.data())};
  }

  bool is_empty() const { return count_ == 0; }
  std::span<const std::uint64_t> all() const { return std::span(ids_).first(count_); }
  // Requires: it is not empty.
  std::uint64_t newest() const { return ids_[0]; }

  // Requires: it is not empty, and `id` is above its other IDs.
  RowIds with_newest(std::uint64_t id) const {
    ASSERT(count_ == 1 || id > ids_[1]);
    RowIds rows = *this;
    rows.ids_[0] = id;
    return rows;
  }
  void add_older(std::uint64_t id) {
    ASSERT(count_ < kRowsPerKeyMax);
    ASSERT(is_empty() || id < all().back());
    ids_[count_++] = id;
  }

 private:
  std::array<std::uint64_t, kRowsPerKeyMax> ids_{};
  std::size_t count_ = 0;
};

}  // namespace service
