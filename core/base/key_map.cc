#include "core/base/key_map.h"

#include <iterator>
#include <utility>

#include "core/base/assert.h"

namespace base::inline lockstep_internal {

namespace {

// The shortest string above `last`, and not above `next`.
std::string separator_between(std::string_view last, std::string_view next) {
  return std::string(next.substr(0, common_prefix_size(last, next) + 1));
}

}  // namespace

// A change moves half of a block on average, so long keys get smaller blocks.
bool KeyMap::fits(std::size_t count, std::size_t bytes) const {
  constexpr std::size_t kBlockBytesMax = 4096;
  return count <= 1 || (count <= block_keys_max_ && bytes <= kBlockBytesMax);
}

// --- reading ----------------------------------------------------------------------------------------

std::optional<std::string_view> KeyMap::find(std::string_view key) const {
  if (is_above_all(key)) return std::nullopt;
  const KeyBlock& keys = block_of(key)->second.keys;
  const KeyBlock::Place place = keys.locate(key);
  return place.is_found ? std::optional(keys.value(place)) : std::nullopt;
}

std::optional<std::string> KeyMap::first_from(std::string_view key, bool may_be_equal) const {
  for (auto block = block_of(key); block != blocks_.end(); ++block) {
    for (KeyBlock::Cursor cursor(block->second.keys, key); cursor.next();) {
      if (may_be_equal || cursor.key() != key) return std::string(cursor.key());
    }
  }
  return std::nullopt;
}

std::optional<std::string> KeyMap::first_at_or_after(std::string_view key) const { return first_from(key, true); }

std::optional<std::string> KeyMap::first_after(std::string_view key) const { return first_from(key, false); }

// A block can only be read forwards.
std::optional<std::string> KeyMap::last_before(std::optional<std::string_view> key) const {
  std::optional<std::string> last;
  for (auto block = key ? block_of(*key) : std::prev(blocks_.end());; --block) {
    for (KeyBlock::Cursor cursor(block->second.keys, {}); cursor.next() && (!key || cursor.key() < *key);) last = cursor.key();
    if (last || block == blocks_.begin()) return last;
  }
}

// --- changing ---------------------------------------------------------------------------------------

void KeyMap::append(std::string_view key, std::string_view value) {
  auto block = std::prev(blocks_.end());
  std::string_view last_in_block = last_key_;
  if (!fits(block->second.count + 1, block->second.keys.size() + key.size() - common_prefix_size(last_key_, key))) {
    block->second.keys.shrink();
    block = blocks_.try_emplace(blocks_.end(), separator_between(last_key_, key));
    bytes_ += block->first.size();
    last_in_block = {};
  }
  change(block->second, [&](KeyBlock& keys) { keys.append(last_in_block, key, value); });
  ++block->second.count;
  ++size_;
  last_key_ = key;
}

void KeyMap::insert(Blocks::iterator block, const KeyBlock::Place& place, std::string_view key, std::string_view value) {
  change(block->second, [&](KeyBlock& keys) { keys.insert(place, key, value); });
  ++block->second.count;
  ++size_;
  if (!fits(block->second.count, block->second.keys.size())) split(block);
}

void KeyMap::split(Blocks::iterator block) {
  ASSERT(block->second.count >= 2);
  const Block whole = std::exchange(block->second, {});
  Block upper;
  std::string separator;
  std::string last_key;
  for (KeyBlock::Cursor cursor(whole.keys, {}); cursor.next();) {
    Block& half = block->second.count < whole.count / 2 ? block->second : upper;
    if (&half == &upper && upper.count == 0) separator = separator_between(std::exchange(last_key, {}), cursor.key());
    half.keys.append(last_key, cursor.key(), cursor.value());
    ++half.count;
    last_key = cursor.key();
  }
  block->second.keys.shrink();
  upper.keys.shrink();
  bytes_ += block->second.keys.size() + separator.size() + upper.keys.size() - whole.keys.size();
  blocks_.try_emplace(std::next(block), std::move(separator), std::move(upper));
}

void KeyMap::remove(Blocks::iterator block) {
  bytes_ -= block->first.size() + block->second.keys.size();
  blocks_.erase(block);
}

bool KeyMap::erase(std::string_view key) {
  const auto block = block_of(key);
  const KeyBlock::Place place = block->second.keys.locate(key);
  if (!place.is_found) return false;
  change(block->second, [&](KeyBlock& keys) { keys.erase(place); });
  --block->second.count;
  --size_;
  const bool is_first = block == blocks_.begin();
  if (block->second.count == 0 && !is_first) remove(block);
  else if (!merge_with_next_if_small(block) && !is_first) merge_with_next_if_small(std::prev(block));
  if (key == last_key_) last_key_ = last_before(std::nullopt).value_or("");
  return true;
}

void KeyMap::take_some(const std::function<void(std::string_view key, std::string_view value)>& visit) {
  ASSERT(size_ > 0);
  const auto block = blocks_.begin()->second.count > 0 ? blocks_.begin() : std::next(blocks_.begin());
  for (KeyBlock::Cursor cursor(block->second.keys, {}); cursor.next();) visit(cursor.key(), cursor.value());
  size_ -= block->second.count;
  if (block != blocks_.begin()) remove(block);
  else bytes_ -= std::exchange(block->second, {}).keys.size();
  if (size_ == 0) last_key_.clear();
}

// The result is at most half full, so that the next insertions do not split it again.
bool KeyMap::merge_with_next_if_small(Blocks::iterator block) {
  const auto next = std::next(block);
  if (next == blocks_.end()) return false;
  Block& merged = block->second;
  if (!fits(2 * (merged.count + next->second.count), 2 * (merged.keys.size() + next->second.keys.size()))) return false;
  for (KeyBlock::Cursor cursor(next->second.keys, {}); cursor.next();) {
    change(merged, [&](KeyBlock& keys) { keys.insert(keys.locate(cursor.key()), cursor.key(), cursor.value()); });
  }
  merged.count += next->second.count;
  remove(next);
  return true;
}

}  // namespace base
