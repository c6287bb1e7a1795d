#include "core/base/key_cursor.h"

namespace base::inline lockstep_internal {

bool KeyMap::Cursor::arrive(const KeyMap& map, std::string_view key, std::string_view value) {
  map_ = &map;
  change_count_ = map.change_count_;
  key_ = key;
  value_ = value;
  return true;
}

bool KeyMap::Cursor::go_forward(const KeyMap& map, std::string_view key, bool may_stay) {
  const bool is_there = is_at(map, key);
  if (is_there && may_stay) return true;
  map_ = nullptr;
  if (map.is_above_all(key)) return false;
  if (!is_there || !forward_) {
    position_ = map.position_of(key);
    forward_.emplace(map.block_at(position_).keys, key);
    if (forward_->next() && (may_stay || forward_->key() != key)) return arrive(map, forward_->key(), forward_->value());
  }

  while (!forward_->next()) {
    if (position_ == map.last_position()) return false;
    if (++position_.block == map.sections_[position_.section].blocks->size()) position_ = {position_.section + 1, 0};
    forward_.emplace(map.block_at(position_).keys, std::string_view());
  }
  return arrive(map, forward_->key(), forward_->value());
}

bool KeyMap::Cursor::go_before(const KeyMap& map, std::optional<std::string_view> key) {
  if (key && !forward_ && is_at(map, *key)) {
    entry_keys_.resize(entries_.back().key_offset);
    entries_.pop_back();
  } else {
    position_ = key ? map.position_of(*key) : map.last_position();
    read_block_below(map, key);
  }
  map_ = nullptr;
  forward_.reset();

  while (entries_.empty()) {
    if (position_ == Position()) return false;
    if (position_.block == 0) position_.block = map.sections_[--position_.section].blocks->size();
    --position_.block;
    read_block_below(map, std::nullopt);
  }
  return arrive(map, std::string_view(entry_keys_).substr(entries_.back().key_offset), entries_.back().value);
}

void KeyMap::Cursor::read_block_below(const KeyMap& map, std::optional<std::string_view> end) {
  entries_.clear();
  entry_keys_.clear();
  for (KeyBlock::Cursor cursor(map.block_at(position_).keys, {}); cursor.next() && (!end || cursor.key() < *end);) {
    entries_.push_back({entry_keys_.size(), cursor.value()});
    entry_keys_.append(cursor.key());
  }
}

}  // namespace base
