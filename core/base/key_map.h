// core/base/key_map.h: an ordered map from keys to short values, which needs a few bytes for each key.
//
// The keys lie in prefix-compressed blocks, and the blocks in sections. So a search touches little memory, also in a map of millions of
// keys. A key above all others, such as the next ID, needs no search at all, and such keys fill their blocks.
//
// A snapshot shares all sections and blocks. Each begins a new *epoch*, and the map copies a part of an earlier epoch before it changes it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/key_block.h"

namespace base::inline lockstep_internal {

class KeyMap {
 public:
  class Cursor;  // key_cursor.h

  KeyMap() : KeyMap(64) {}
  // That is also the most blocks in a section. Requires: block_keys_max >= 2.
  explicit KeyMap(std::size_t block_keys_max);
  KeyMap(KeyMap&&) = default;
  KeyMap& operator=(KeyMap&&) = default;

  std::size_t size() const { return size_; }
  std::size_t block_count() const { return block_count_; }
  // An estimate, with the allocator's rounding.
  std::size_t memory_bytes() const { return bytes_ + bytes_ / 8 + block_count_ * kBlockOverheadBytes; }
  // The view is valid until the map changes.
  std::optional<std::string_view> find(std::string_view key) const;

  // Stores `make(old value or nullopt)`, which has at most 255 bytes and is no view into the map.
  template <typename Make>
  void update(std::string_view key, const Make& make) {
    if (is_above_all(key)) return append(key, make(std::optional<std::string_view>()));
    const Position position = position_of(key);
    Block& block = own_block(position);
    const KeyBlock::Place place = block.keys.locate(key);
    if (!place.is_found) return insert(position, place, key, make(std::optional<std::string_view>()));
    change(block, [&](KeyBlock& keys) { keys.replace(place, make(std::optional(keys.value(place)))); });
  }
  // Returns whether the key existed.
  bool erase(std::string_view key);
  // Erases the last few keys, and shows each with its value. Unlike erase(), it searches nothing. Requires: it is not empty.
  void take_some(const std::function<void(std::string_view key, std::string_view value)>& visit);

  // Returns a map with the present keys, which another thread may read and destroy. It copies one pointer for thousands of keys.
  KeyMap snapshot();
  // Grows by the memory of each part that only snapshots can still use.
  std::uint64_t unshared_bytes() const { return unshared_bytes_; }

 private:
  // Each part has the lowest key that it may hold. The first block has the empty string, and is the only one that may be empty.
  struct Block {
    std::string first;
    KeyBlock keys = {};
    std::size_t count = 0;
    std::uint64_t epoch = 0;
  };
  struct Section {
    std::string first;
    std::shared_ptr<std::vector<Block>> blocks;  // not empty
    std::uint64_t epoch = 0;
  };
  struct Position {
    std::size_t section = 0;
    std::size_t block = 0;
    friend bool operator==(const Position&, const Position&) = default;
  };
  static constexpr std::size_t kBlockOverheadBytes = sizeof(Block) + 64;

  KeyMap(const KeyMap&) = default;

  Position position_of(std::string_view key) const;
  Position last_position() const { return {sections_.size() - 1, sections_.back().blocks->size() - 1}; }
  const Block& block_at(Position position) const { return (*sections_[position.section].blocks)[position.block]; }
  // These two return a part that no snapshot has.
  std::vector<Block>& own_section(std::size_t section);
  Block& own_block(Position position);

  template <typename Change>
  void change(Block& block, const Change& apply) {
    bytes_ -= block.keys.size();
    apply(block.keys);
    bytes_ += block.keys.size();
  }
  bool is_above_all(std::string_view key) const { return size_ == 0 || key > last_key_; }
  bool fits(std::size_t count, std::size_t bytes) const;
  void append(std::string_view key, std::string_view value);
  void insert(Position position, const KeyBlock::Place& place, std::string_view key, std::string_view value);
  void split(Position position);
  void add_block_after(Position position, Block block);
  void remove_block(Position position);
  bool merge_with_next_if_small(Position position);
  void find_last_key();

  std::size_t block_keys_max_;
  std::vector<Section> sections_;
  std::string last_key_;  // empty if the map is
  std::size_t size_ = 0;
  std::size_t block_count_ = 1;
  std::size_t bytes_ = 0;  // the size of the blocks and their first keys
  std::uint64_t epoch_ = 0;
  std::uint64_t change_count_ = 0;
  std::uint64_t unshared_bytes_ = 0;
};

}  // namespace base
