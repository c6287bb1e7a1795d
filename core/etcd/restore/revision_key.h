// core/etcd/restore/revision_key.h: the bbolt key under which etcd stores a change (backup reference §4).
//
// It has eight bytes of main revision, `_`, eight bytes of sub revision, and `t` for a tombstone. Numbers are big-endian.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace etcd::inline lockstep_internal {

struct RevisionKey {
  std::int64_t main = 0;
  std::int64_t sub = 0;
  bool is_deletion = false;
};

inline constexpr std::size_t kRevisionKeyBytes = 17;

// Requires: bytes.size() >= 8.
inline std::uint64_t read_big_endian(std::string_view bytes) {
  std::uint64_t value = 0;
  for (const char byte : bytes.substr(0, 8)) value = value << 8U | static_cast<unsigned char>(byte);
  return value;
}

// Returns nullopt if `key` is not a revision key. Revisions are not negative.
inline std::optional<RevisionKey> parse_revision_key(std::string_view key) {
  const bool is_deletion = key.size() == kRevisionKeyBytes + 1 && key.back() == 't';
  if ((key.size() != kRevisionKeyBytes && !is_deletion) || key[8] != '_') return std::nullopt;
  const RevisionKey revision{static_cast<std::int64_t>(read_big_endian(key)), static_cast<std::int64_t>(read_big_endian(key.substr(9))),
                             is_deletion};
  return revision.main < 0 || revision.sub < 0 ? std::nullopt : std::optional(revision);
}

}  // namespace etcd
