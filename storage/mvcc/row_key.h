// storage/mvcc/row_key.h: encodes etcd's key for a row of the bucket `key` (backup reference §4).
//
// The key is the main revision, `_` and the sub revision, each as 8 big-endian bytes, followed by `t` for a tombstone.
#pragma once

#include <cstdint>
#include <string>

namespace mvcc {

inline void append_big_endian(std::string& out, std::uint64_t value) {
  for (int shift = 56; shift >= 0; shift -= 8) out.push_back(static_cast<char>(value >> static_cast<unsigned>(shift)));
}

// `main` and `sub` are those of the row (rows.h).
inline void append_row_key(std::string& out, std::int64_t main, std::int64_t sub) {
  append_big_endian(out, static_cast<std::uint64_t>(main));
  out.push_back('_');
  append_big_endian(out, static_cast<std::uint64_t>(sub) / 2);
  if ((sub & 1) != 0) out.push_back('t');
}

}  // namespace mvcc
