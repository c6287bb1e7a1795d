// storage/mvcc/key_leaf.h: a run of neighbouring keys of the index, with their histories.
//
// Most keys have one version, which is packed into the block beside the key. The others refer to a KeyHistory. The leaf also keeps what
// lets a count or a compaction skip it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/key_block.h"
#include "storage/mvcc/key_history.h"

namespace mvcc::inline lockstep_internal {

class KeyLeaf {
 public:
  class Builder;

  std::optional<KeyVersion> find(std::string_view key, Revision at) const;
  // Calls visit(key, history) for the keys from `from` on, until it returns false; then this returns false too.
  template <typename Visit>
  bool for_each(std::string_view from, const Visit& visit) const;
  // Calls take(key, history) for each key, and leaves the leaf empty.
  template <typename Take>
  void drain(const Take& take);

  // These functions work like those of the same names in KeyIndex.
  KeyVersion put(std::string_view key, Revision revision, RowId row);
  void erase(std::string_view key, Revision revision, RowId row);
  void append(std::string_view key, const KeyVersion& version);
  void undo(std::string_view key, RowId row);

  std::size_t key_count() const { return key_count_; }
  std::size_t live_key_count() const { return live_key_count_; }  // whose newest version is not a tombstone
  std::size_t key_bytes() const { return block_.size(); }
  // No key has a later version, so live_key_count() keys exist from here on.
  Revision changed() const { return changed_; }
  // A compaction below this revision removes nothing here.
  Revision compactable() const { return compactable_; }

 private:
  // The number of a key's history, from 1; or 0 and its only version.
  struct Slot {
    std::size_t history = 0;
    KeyVersion only = {};
  };
  class PackedSlot;
  static Slot unpack(std::string_view bytes);
  // Gives the key a KeyHistory if it has none yet.
  KeyHistory& history_at(const base::KeyBlock::Place& place);

  base::KeyBlock block_;
  std::vector<KeyHistory> histories_;
  std::uint32_t key_count_ = 0;
  std::uint32_t live_key_count_ = 0;
  Revision changed_;
  Revision compactable_{UINT64_MAX};
};

// Fills a new leaf in key order.
class KeyLeaf::Builder {
 public:
  // Requires: the history is not empty.
  void add(std::string_view key, KeyHistory history);
  const KeyLeaf& leaf() const { return leaf_; }
  // The shortest string above the last key that was added, and not above `next`.
  std::string separator(std::string_view next) const { return std::string(next.substr(0, base::common_prefix_size(last_key_, next) + 1)); }
  std::size_t unshared_bytes(std::string_view next) const { return next.size() - base::common_prefix_size(last_key_, next); }
  // Afterwards the builder starts another leaf.
  KeyLeaf finish();

 private:
  KeyLeaf leaf_;
  std::string last_key_;
};

template <typename Visit>
bool KeyLeaf::for_each(std::string_view from, const Visit& visit) const {
  for (base::KeyBlock::Cursor cursor(block_, from); cursor.next();) {
    const Slot slot = unpack(cursor.value());
    if (!(slot.history == 0 ? visit(cursor.key(), KeyHistory(slot.only)) : visit(cursor.key(), histories_[slot.history - 1]))) return false;
  }
  return true;
}

template <typename Take>
void KeyLeaf::drain(const Take& take) {
  for (base::KeyBlock::Cursor cursor(block_, {}); cursor.next();) {
    const Slot slot = unpack(cursor.value());
    take(cursor.key(), slot.history == 0 ? KeyHistory(slot.only) : std::move(histories_[slot.history - 1]));
  }
  *this = KeyLeaf();
}

}  // namespace mvcc
