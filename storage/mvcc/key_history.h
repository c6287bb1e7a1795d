// storage/mvcc/key_history.h: the versions of one key, and where they stand in the store.
#pragma once

#include <absl/container/inlined_vector.h>

#include <cstddef>
#include <cstdint>

#include "storage/mvcc/revision.h"

namespace mvcc::inline lockstep_internal {

// A put or a delete of one key. The generation that a delete ends began at the create revision of the puts before it.
struct KeyVersion {
  Revision modified;
  Revision created;           // 0 in a tombstone
  std::uint64_t version = 0;  // puts since creation, this one included; 0: a tombstone
  RowId row;

  bool is_tombstone() const { return version == 0; }
  friend bool operator==(const KeyVersion&, const KeyVersion&) = default;
};

// Oldest first; main revisions never fall, and rows rise.
class KeyHistory {
 public:
  KeyHistory() = default;
  explicit KeyHistory(const KeyVersion& only) : versions_{only} {}

  // The version that a read at `at` returns; null if the key does not exist then. Requires: size() > 0.
  const KeyVersion* live_at(Revision at) const;
  const KeyVersion& newest() const { return versions_.back(); }
  const KeyVersion& operator[](std::size_t index) const { return versions_[index]; }
  std::size_t size() const { return versions_.size(); }
  // How many of the oldest versions a compaction at `at` removes: those below `at`, except the one that is current there. Changes at `at`
  // itself stay, tombstones too, because a watcher may start at `at`.
  std::size_t superfluous_count(Revision at) const;

  // The version that a put creates: the next one of the generation, or the first of a new one.
  KeyVersion next_put(Revision revision, RowId row) const;
  void push(const KeyVersion& version);
  void pop() { versions_.pop_back(); }
  void cut_oldest(std::size_t count);

 private:
  absl::InlinedVector<KeyVersion, 1> versions_;
};

}  // namespace mvcc
