#include "core/base/key_map.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

#include "core/base/assert.h"

namespace base::inline lockstep_internal {

namespace {

// The shortest string above `last`, and not above `next`.
std::string separator_between(std::string_view last, std::string_view next) {
  return std::string(next.substr(0, common_prefix_size(last, next) + 1));
}

// Requires: the first part may hold the key.
template <typename Part>
std::size_t part_for(const std::vector<Part>& parts, std::string_view key) {
  const auto is_above = [](std::string_view wanted, const Part& part) { return wanted < part.first; };
  return static_cast<std::size_t>(std::upper_bound(parts.begin() + 1, parts.end(), key, is_above) - parts.begin()) - 1;
}

template <typename Part>
auto iterator_to(std::vector<Part>& parts, std::size_t index) {
  return parts.begin() + static_cast<std::ptrdiff_t>(index);
}

}  // namespace

KeyMap::KeyMap(std::size_t block_keys_max) : block_keys_max_(block_keys_max) {
  sections_.push_back({{}, std::make_shared<std::vector<Block>>(1)});
}

// A change moves half of a block on average, so long keys get smaller blocks.
bool KeyMap::fits(std::size_t count, std::size_t bytes) const {
  constexpr std::size_t kBlockBytesMax = 4096;
  return count <= 1 || (count <= block_keys_max_ && bytes <= kBlockBytesMax);
}

// --- reading ----------------------------------------------------------------------------------------

KeyMap::Position KeyMap::position_of(std::string_view key) const {
  const std::size_t section = part_for(sections_, key);
  return {section, part_for(*sections_[section].blocks, key)};
}

std::optional<std::string_view> KeyMap::find(std::string_view key) const {
  if (is_above_all(key)) return std::nullopt;
  const KeyBlock& keys = block_at(position_of(key)).keys;
  const KeyBlock::Place place = keys.locate(key);
  return place.is_found ? std::optional(keys.value(place)) : std::nullopt;
}

// --- snapshots --------------------------------------------------------------------------------------

KeyMap KeyMap::snapshot() {
  ++epoch_;
  return *this;
}

std::vector<KeyMap::Block>& KeyMap::own_section(std::size_t section) {
  ++change_count_;
  Section& own = sections_[section];
  if (std::exchange(own.epoch, epoch_) == epoch_) return *own.blocks;

  const auto share = [](const Block& block) { return Block{block.first, block.keys.share(), block.count, block.epoch}; };
  own.blocks = std::make_shared<std::vector<Block>>(std::from_range, *own.blocks | std::views::transform(share));
  unshared_bytes_ += own.blocks->size() * sizeof(Block);
  return *own.blocks;
}

KeyMap::Block& KeyMap::own_block(Position position) {
  Block& block = own_section(position.section)[position.block];
  if (std::exchange(block.epoch, epoch_) == epoch_) return block;

  block.keys.unshare();
  unshared_bytes_ += block.keys.size() + block.keys.size() / 8 + kBlockOverheadBytes - sizeof(Block);
  return block;
}

// --- changing ---------------------------------------------------------------------------------------

void KeyMap::append(std::string_view key, std::string_view value) {
  Block* block = &own_block(last_position());
  std::string_view last_in_block = last_key_;
  if (!fits(block->count + 1, block->keys.size() + key.size() - common_prefix_size(last_key_, key))) {
    block->keys.shrink();
    add_block_after(last_position(), {.first = separator_between(last_key_, key), .epoch = epoch_});
    block = &own_block(last_position());
    last_in_block = {};
  }
  change(*block, [&](KeyBlock& keys) { keys.append(last_in_block, key, value); });
  ++block->count;
  ++size_;
  last_key_ = key;
}

void KeyMap::insert(Position position, const KeyBlock::Place& place, std::string_view key, std::string_view value) {
  Block& block = own_block(position);
  change(block, [&](KeyBlock& keys) { keys.insert(place, key, value); });
  ++block.count;
  ++size_;
  if (!fits(block.count, block.keys.size())) split(position);
}

void KeyMap::split(Position position) {
  Block& lower = own_block(position);
  ASSERT(lower.count >= 2);
  const KeyBlock whole = std::exchange(lower.keys, {});
  const std::size_t lower_count = std::exchange(lower.count, 0) / 2;
  Block upper{.first = {}, .epoch = epoch_};
  std::string last_key;
  for (KeyBlock::Cursor cursor(whole, {}); cursor.next();) {
    Block& half = lower.count < lower_count ? lower : upper;
    if (&half == &upper && upper.count == 0) upper.first = separator_between(std::exchange(last_key, {}), cursor.key());
    half.keys.append(last_key, cursor.key(), cursor.value());
    ++half.count;
    last_key = cursor.key();
  }
  lower.keys.shrink();
  upper.keys.shrink();
  bytes_ += lower.keys.size() - whole.size();
  add_block_after(position, std::move(upper));
}

// A block above all others begins a new section, so that ascending keys fill their sections too.
void KeyMap::add_block_after(Position position, Block block) {
  const bool is_last = position == last_position();
  bytes_ += block.first.size() + block.keys.size();
  ++block_count_;
  std::vector<Block>& blocks = own_section(position.section);
  blocks.insert(iterator_to(blocks, position.block + 1), std::move(block));
  if (blocks.size() <= block_keys_max_) return;

  const auto middle = iterator_to(blocks, is_last ? blocks.size() - 1 : blocks.size() / 2);
  auto upper = std::make_shared<std::vector<Block>>(std::move_iterator(middle), std::move_iterator(blocks.end()));
  blocks.erase(middle, blocks.end());
  blocks.shrink_to_fit();
  sections_.insert(iterator_to(sections_, position.section + 1), {upper->front().first, upper, epoch_});
}

void KeyMap::remove_block(Position position) {
  ASSERT(position != Position());
  std::vector<Block>& blocks = own_section(position.section);
  const Block& block = blocks[position.block];
  bytes_ -= block.first.size() + block.keys.size();
  if (block.epoch != epoch_) unshared_bytes_ += block.keys.size();
  --block_count_;
  blocks.erase(iterator_to(blocks, position.block));
  if (blocks.empty()) {
    sections_.erase(iterator_to(sections_, position.section));
    return;
  }
  if (position.block == 0) sections_[position.section].first = blocks.front().first;
  if (blocks.size() < blocks.capacity() / 4) blocks.shrink_to_fit();
}

bool KeyMap::erase(std::string_view key) {
  const Position position = position_of(key);
  const KeyBlock::Place place = block_at(position).keys.locate(key);
  if (!place.is_found) return false;
  Block& block = own_block(position);
  change(block, [&](KeyBlock& keys) { keys.erase(place); });
  --block.count;
  --size_;
  if (block.count == 0 && position != Position()) remove_block(position);
  else if (!merge_with_next_if_small(position) && position.block > 0) merge_with_next_if_small({position.section, position.block - 1});
  if (key == last_key_) find_last_key();
  return true;
}

void KeyMap::take_some(const std::function<void(std::string_view key, std::string_view value)>& visit) {
  ASSERT(size_ > 0);
  const Position position = last_position();
  for (KeyBlock::Cursor cursor(block_at(position).keys, {}); cursor.next();) visit(cursor.key(), cursor.value());
  size_ -= block_at(position).count;
  if (position != Position()) remove_block(position);
  else bytes_ -= std::exchange(own_block(position), {.first = {}, .epoch = epoch_}).keys.size();
  find_last_key();
}

void KeyMap::find_last_key() {
  last_key_.clear();
  for (KeyBlock::Cursor cursor(block_at(last_position()).keys, {}); cursor.next();) last_key_ = cursor.key();
}

// The result is at most half full, so that the next insertions do not split it again. Blocks of different sections stay apart.
bool KeyMap::merge_with_next_if_small(Position position) {
  const std::vector<Block>& blocks = own_section(position.section);
  if (position.block + 1 == blocks.size()) return false;
  const Block& next = blocks[position.block + 1];
  if (!fits(2 * (block_at(position).count + next.count), 2 * (block_at(position).keys.size() + next.keys.size()))) return false;

  Block& merged = own_block(position);
  for (KeyBlock::Cursor cursor(next.keys, {}); cursor.next();) {
    change(merged, [&](KeyBlock& keys) { keys.insert(keys.locate(cursor.key()), cursor.key(), cursor.value()); });
  }
  merged.count += next.count;
  remove_block({position.section, position.block + 1});
  return true;
}

}  // namespace base
