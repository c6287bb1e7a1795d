// core/base/key_map.h: an ordered map from keys to short values, which needs a few bytes for each key.
//
// It is a B-tree of prefix-compressed blocks. So a search touches little memory, also in a map of millions of keys. A key above
// all others, such as the next ID, needs no search at all, and such keys fill their blocks.
#pragma once

#include <absl/container/btree_map.h>

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/key_block.h"

namespace base::inline lockstep_internal {

class KeyMap {
 public:
  KeyMap() : KeyMap(64) {}
  // Requires: block_keys_max >= 2.
  explicit KeyMap(std::size_t block_keys_max) : block_keys_max_(block_keys_max) { blocks_.try_emplace({}); }

  std::size_t size() const { return size_; }
  std::size_t block_count() const { return blocks_.size(); }
  // An estimate, with the allocator's rounding.
  std::size_t memory_bytes() const { return bytes_ + bytes_ / 8 + blocks_.size() * (sizeof(Blocks::value_type) + 64); }
  // The view is valid until the map changes.
  std::optional<std::string_view> find(std::string_view key) const;
  std::optional<std::string> first_at_or_after(std::string_view key) const;
  std::optional<std::string> first_after(std::string_view key) const;
  // Returns the last key before `key`, or the last key of all if `key` is nullopt.
  std::optional<std::string> last_before(std::optional<std::string_view> key) const;

  // Stores `make(old value or nullopt)`, which has at most 255 bytes and is no view into the map.
  template <typename Make>
  void update(std::string_view key, const Make& make) {
    if (is_above_all(key)) return append(key, make(std::optional<std::string_view>()));
    const auto block = block_of(key);
    const KeyBlock::Place place = block->second.keys.locate(key);
    if (!place.is_found) return insert(block, place, key, make(std::optional<std::string_view>()));
    change(block->second, [&](KeyBlock& keys) { keys.replace(place, make(std::optional(keys.value(place)))); });
  }
  // Returns whether the key existed.
  bool erase(std::string_view key);
  // Erases the first few keys, and shows each with its value. Unlike erase(), it searches nothing. Requires: it is not empty.
  void take_some(const std::function<void(std::string_view key, std::string_view value)>& visit);

 private:
  struct Block {
    KeyBlock keys;
    std::size_t count = 0;
  };
  // Each block is stored under the lowest key that it may hold. The first has the empty string, and is the only one that may be empty.
  using Blocks = absl::btree_map<std::string, Block, std::less<>>;

  Blocks::iterator block_of(std::string_view key) { return --blocks_.upper_bound(key); }
  Blocks::const_iterator block_of(std::string_view key) const { return --blocks_.upper_bound(key); }
  template <typename Change>
  void change(Block& block, const Change& apply) {
    bytes_ -= block.keys.size();
    apply(block.keys);
    bytes_ += block.keys.size();
  }
  bool is_above_all(std::string_view key) const { return size_ == 0 || key > last_key_; }
  void append(std::string_view key, std::string_view value);
  void remove(Blocks::iterator block);
  bool fits(std::size_t count, std::size_t bytes) const;
  void insert(Blocks::iterator block, const KeyBlock::Place& place, std::string_view key, std::string_view value);
  void split(Blocks::iterator block);
  bool merge_with_next_if_small(Blocks::iterator block);
  std::optional<std::string> first_from(std::string_view key, bool may_be_equal) const;

  std::size_t block_keys_max_;
  Blocks blocks_;
  std::string last_key_;  // empty if the map is
  std::size_t size_ = 0;
  std::size_t bytes_ = 0;  // the size of the blocks and their separators
};

}  // namespace base
