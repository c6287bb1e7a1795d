// storage/mvcc/key_index.h: every key that has a history, in order, and where its versions stand in the store.
//
// The index alone answers which keys a range holds at a revision, and with which create revision and version;
// only values need a row. It is in memory, and is built from the rows at start (loader.h).
//
// It is a B-tree of compressed leaves (key_leaf.h). A count looks only into leaves that changed after its revision, and a compaction only
// into those that have something to remove. A key that a visitor receives is valid until the visitor returns.
#pragma once

#include <absl/container/btree_map.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "storage/mvcc/key_leaf.h"
#include "storage/mvcc/key_range.h"
#include "storage/mvcc/revision.h"

namespace mvcc::inline lockstep_internal {

// Keys in a leaf, and rows in a block of checksums, at most. The simulator makes it small.
inline constexpr std::size_t kBlockSize = 64;

// Where a pass over the index stands. The versions of `key` before `version` are dealt with, but still in the index.
struct CompactionCursor {
  std::string key;
  std::size_t version = 0;
};

// What one slice of a pass may cost.
struct CompactionBudget {
  std::uint64_t keys = 4000;      // looked at; the last leaf may exceed it
  std::uint64_t versions = 1000;  // taken out of it
};

class KeyIndex {
 public:
  class Builder;
  // Requires: block_size > 0.
  explicit KeyIndex(std::size_t block_size = kBlockSize) : block_size_(block_size) { leaves_.try_emplace({}); }

  // What stands at `at`; nullopt when there is nothing or it was deleted.
  std::optional<KeyVersion> find(std::string_view key, Revision at) const { return leaf_of(key)->second.find(key, at); }

  // Calls visit(key, version) for each key of the range that exists at `at`, in key order. Returns how many keys it has looked at,
  // deleted ones included.
  template <typename Visit>
  std::uint64_t visit(const KeyRange& range, Revision at, Visit&& visit) const;

  // The same in slices. Looks at no more than `keys_max` keys, deleted ones included, and calls visit(key, version)
  // for those that exist at `at`, until it returns false. Adds to `seen` how many it has looked at. The key to go on from;
  // nullopt: that was all. Requires: keys_max > 0, and a range that is not single.
  template <typename Visit>
  std::optional<std::string> visit_slice(const KeyRange& range, Revision at, std::uint64_t keys_max, std::uint64_t& seen,
                                         Visit&& visit) const;
  // Likewise, but it only adds their number to `count`. A skipped leaf costs as much as a key, and the last leaf may exceed `keys_max`.
  std::optional<std::string> count_slice(const KeyRange& range, Revision at, std::uint64_t keys_max, std::uint64_t& seen,
                                         std::uint64_t& count) const;

  // A put that follows on whatever is newest: next version of the generation, or the first of a new one.
  KeyVersion put(std::string_view key, Revision revision, RowId row);
  // Requires: the key exists.
  void erase(std::string_view key, Revision revision, RowId row);
  // A version from another store's history, which may have gaps.
  void append(std::string_view key, const KeyVersion& version);
  // Takes the newest version of the key away again, and a key without history with it. Requires: it stands in `row`.
  void undo(std::string_view key, RowId row);

  // Receives a version that a compaction removes, and the history that still has it.
  using Drop = std::function<void(const KeyHistory& history, const KeyVersion& version)>;
  // Goes on from the cursor with forgetting what compaction at `at` makes superfluous, and reduces `budget` by what that has cost.
  // True: the pass has reached the end.
  bool compact(Revision at, CompactionCursor& cursor, CompactionBudget& budget, const Drop& drop);

  std::size_t key_count() const { return key_count_; }  // with those deleted and not yet compacted
  // An estimate, without the older versions of keys.
  std::size_t memory_bytes() const { return key_bytes_ + key_bytes_ / 8 + leaves_.size() * (sizeof(Leaves::value_type) + 64); }
  std::size_t live_key_count() const { return live_key_count_; }  // keys whose newest version is not a tombstone

 private:
  // By the lowest key that a leaf may hold. The first has the empty string, and is the only one that may be empty.
  using Leaves = absl::btree_map<std::string, KeyLeaf, std::less<>>;
  Leaves::const_iterator leaf_of(std::string_view key) const { return --leaves_.upper_bound(key); }
  Leaves::iterator leaf_of(std::string_view key) { return --leaves_.upper_bound(key); }
  // Calls change(), which alters that leaf, and keeps the totals right.
  template <typename Change>
  void change_leaf(const KeyLeaf& leaf, const Change& change);
  // In keys looked at. Decompressing copies a key, so a long one counts as several.
  static std::uint64_t cost_of(std::size_t key_count, std::size_t key_bytes) { return key_count + key_bytes / 512; }
  bool fits(std::size_t key_count, std::size_t key_bytes) const;
  void split(Leaves::iterator leaf);
  // Returns the next leaf.
  Leaves::iterator merge_if_small(Leaves::iterator leaf);
  // False: the budget ended within it.
  bool compact_leaf(KeyLeaf& leaf, Revision at, CompactionCursor& cursor, CompactionBudget& budget, const Drop& drop);

  std::size_t block_size_;
  Leaves leaves_;
  std::size_t key_count_ = 0;
  std::size_t live_key_count_ = 0;
  std::size_t key_bytes_ = 0;  // of the leaves and their separators
};

class KeyIndex::Builder {
 public:
  explicit Builder(std::size_t block_size) : index_(block_size) {}
  // In ascending order of keys. Requires: the history is not empty.
  void add(std::string_view key, KeyHistory history);
  KeyIndex finish();

 private:
  void end_leaf();

  KeyIndex index_;
  KeyLeaf::Builder leaf_;
};

template <typename Visit>
std::uint64_t KeyIndex::visit(const KeyRange& range, Revision at, Visit&& visit) const {
  if (range.is_single()) {
    if (const std::optional<KeyVersion> version = find(range.key, at)) visit(range.key, *version);
    return 1;
  }
  std::uint64_t seen = 0;
  visit_slice(range, at, UINT64_MAX, seen, [&](std::string_view key, const KeyVersion& version) {
    visit(key, version);
    return true;
  });
  return seen;
}

template <typename Visit>
std::optional<std::string> KeyIndex::visit_slice(const KeyRange& range, Revision at, std::uint64_t keys_max, std::uint64_t& seen,
                                                 Visit&& visit) const {
  std::optional<std::string> next;
  const auto step = [&](std::string_view key, const KeyHistory& history) {
    if (range.ends_before(key)) return false;
    if (keys_max == 0) {
      next = key;
      return false;
    }
    seen += cost_of(1, key.size());
    keys_max -= std::min(keys_max, cost_of(1, key.size()));
    const KeyVersion* version = history.live_at(at);
    if (version != nullptr && !visit(key, *version)) keys_max = 0;
    return true;
  };
  std::string_view from = range.key;
  for (auto leaf = leaf_of(from); leaf != leaves_.end() && leaf->second.for_each(from, step); ++leaf) from = {};
  return next;
}

}  // namespace mvcc
