// storage/mvcc/row_key.h: encodes etcd's key for a row of the bucket `key` (backup reference §4).
//
// The key is the main revision, `_` and the sub revision, each as 8 big-endian bytes, followed by `t` for a tombstone.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace mvcc::inline lockstep_internal {

inline void append_big_endian(std::string& out, std::uint64_t value) {
  for (int shift = 56; shift >= 0; shift -= 8) out.push_back(static_cast<char>(value >> static_cast<unsigned>(shift)));
}

// HashKV starts with it.
inline constexpr std::string_view kHashedBucketName = "key";

class RowKey {
 public:
  // `main` and `sub` are those of the row (rows.h).
  RowKey(std::int64_t main, std::int64_t sub) : size_((sub & 1) != 0 ? 18 : 17) {
    put(0, static_cast<std::uint64_t>(main));
    bytes_[8] = '_';
    put(9, static_cast<std::uint64_t>(sub) / 2);
    bytes_[17] = 't';
  }
  std::string_view bytes() const { return {bytes_.data(), size_}; }

 private:
  void put(std::size_t at, std::uint64_t value) {
    for (std::size_t i = 8; i-- > 0; value >>= 8U) bytes_[at + i] = static_cast<char>(value);
  }

  std::array<char, 18> bytes_{};
  std::size_t size_;
};

}  // namespace mvcc
