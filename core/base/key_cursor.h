// core/base/key_cursor.h: finds the keys of a KeyMap in either direction. A step to a neighbour of the last key searches nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/key_map.h"

namespace base::inline lockstep_internal {

// The map may change between two calls. If it is moved or replaced, make a new cursor.
class KeyMap::Cursor {
 public:
  Cursor() = default;
  // A copy has no place.
  Cursor(const Cursor& /*other*/) noexcept {}
  Cursor& operator=(const Cursor&) = delete;

  // Each returns false if there is no such key. `key` is no view into the cursor.
  bool go_to_or_after(const KeyMap& map, std::string_view key) { return go_forward(map, key, true); }
  bool go_after(const KeyMap& map, std::string_view key) { return go_forward(map, key, false); }
  // Without a key it goes to the last one.
  bool go_before(const KeyMap& map, std::optional<std::string_view> key);
  void forget() { map_ = nullptr; }

  // These views are valid until the cursor moves, or the map changes.
  std::string_view key() const { return key_; }
  std::string_view value() const { return value_; }
  // As KeyMap::find(), but faster if the cursor is at that key.
  std::optional<std::string_view> find(const KeyMap& map, std::string_view key) const { return is_at(map, key) ? value_ : map.find(key); }

 private:
  struct Entry {
    std::size_t key_offset = 0;
    std::string_view value;
  };

  bool is_at(const KeyMap& map, std::string_view key) const { return map_ == &map && change_count_ == map.change_count_ && key_ == key; }
  bool go_forward(const KeyMap& map, std::string_view key, bool may_stay);
  void read_block_below(const KeyMap& map, std::optional<std::string_view> end);
  bool arrive(const KeyMap& map, std::string_view key, std::string_view value);

  const KeyMap* map_ = nullptr;  // null: it has no place
  std::uint64_t change_count_ = 0;
  Position position_;
  std::string_view key_;
  std::string_view value_;
  std::optional<KeyBlock::Cursor> forward_;  // set if the last step went forward
  // A block can only be read forwards. So after a step back, these hold its entries up to the current one.
  std::vector<Entry> entries_;
  std::string entry_keys_;
};

}  // namespace base
