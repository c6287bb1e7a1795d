// core/etcd/standby/key_comparison.h: compacts the standby as far as its source, and compares the hashes of their keys.
//
// A hash covers the history since the last compaction, so both must be compacted at the same revision.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "core/etcd/standby/change_stream.h"
#include "core/etcd/standby/followed_member.h"
#include "storage/mvcc/quick_hash.h"

namespace etcd::inline lockstep_internal {

class KeyComparison {
 public:
  struct Hashes {
    SourceHash source;
    std::uint32_t own = 0;  // at the same revision
    bool are_equal() const { return own == source.value; }
  };
  using OnHashes = std::function<void(const Hashes&)>;

  // All references outlive it.
  KeyComparison(Session& session, LinkMemory& memory, FollowedMember& member, ChangeStream& changes, Connection::OnStatus on_error)
      : session_(session), memory_(memory), member_(member), changes_(changes), on_error_(std::move(on_error)) {}

  void follow_compaction(const Then& then);
  // Compares them at `revision` or a later one. A difference is reported only once it has been seen twice.
  void compare(std::int64_t revision, OnHashes then);

 private:
  std::int64_t own_compacted() const;
  void compact(std::int64_t revision, Then then);
  void request_hash();
  void compare_hash(const SourceHash& wanted);

  Session& session_;
  LinkMemory& memory_;
  FollowedMember& member_;
  ChangeStream& changes_;
  const Connection::OnStatus on_error_;
  Connection::Stream compaction_probe_;
  std::int64_t revision_ = 0;  // as given to compare()
  OnHashes on_hashes_;         // likewise
  std::optional<mvcc::QuickHash> hash_;
  bool has_seen_difference_ = false;
};

}  // namespace etcd
