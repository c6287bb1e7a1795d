#include "storage/mvcc/key_index.h"

#include <algorithm>
#include <iterator>

#include "core/base/assert.h"

namespace mvcc::inline lockstep_internal {

template <typename Change>
void KeyIndex::change_leaf(const KeyLeaf& leaf, const Change& change) {
  key_count_ -= leaf.key_count();
  live_key_count_ -= leaf.live_key_count();
  key_bytes_ -= leaf.key_bytes();
  change();
  key_bytes_ += leaf.key_bytes();
  key_count_ += leaf.key_count();
  live_key_count_ += leaf.live_key_count();
}

// A change moves the rest of its leaf's bytes, so long keys get smaller leaves.
bool KeyIndex::fits(std::size_t key_count, std::size_t key_bytes) const {
  constexpr std::size_t kLeafBytesMax = 8192;
  return key_count <= 1 || (key_count <= block_size_ && key_bytes <= kLeafBytesMax);
}

std::optional<std::string> KeyIndex::count_slice(const KeyRange& range, Revision at, std::uint64_t keys_max, std::uint64_t& seen,
                                                 std::uint64_t& count) const {
  if (range.ends_before(range.key)) return std::nullopt;
  const auto step = [&](std::string_view key, const KeyHistory& history) {
    if (range.ends_before(key)) return false;
    seen += cost_of(1, key.size());
    if (history.live_at(at) != nullptr) ++count;
    return true;
  };
  const std::uint64_t seen_before = seen;
  const auto last = range.end == kOpenEnd ? leaves_.end() : leaf_of(range.end);
  auto leaf = leaf_of(range.key);
  leaf->second.for_each(range.key, step);
  while (leaf != last && ++leaf != leaves_.end()) {
    if (seen - seen_before >= keys_max) return leaf->first;
    if (leaf != last && leaf->second.changed() <= at) {
      ++seen;
      count += leaf->second.live_key_count();
    } else {
      leaf->second.for_each({}, step);
    }
  }
  return std::nullopt;
}

KeyVersion KeyIndex::put(std::string_view key, Revision revision, RowId row) {
  ASSERT(!key.empty());
  const auto leaf = leaf_of(key);
  KeyVersion version;
  change_leaf(leaf->second, [&] { version = leaf->second.put(key, revision, row); });
  if (!fits(leaf->second.key_count(), leaf->second.key_bytes())) split(leaf);
  return version;
}

void KeyIndex::append(std::string_view key, const KeyVersion& version) {
  const auto leaf = leaf_of(key);
  change_leaf(leaf->second, [&] { leaf->second.append(key, version); });
  if (!fits(leaf->second.key_count(), leaf->second.key_bytes())) split(leaf);
}

void KeyIndex::erase(std::string_view key, Revision revision, RowId row) {
  KeyLeaf& leaf = leaf_of(key)->second;
  change_leaf(leaf, [&] { leaf.erase(key, revision, row); });
}

void KeyIndex::undo(std::string_view key, RowId row) {
  const auto leaf = leaf_of(key);
  change_leaf(leaf->second, [&] { leaf->second.undo(key, row); });
  if (leaf->second.key_count() == 0) merge_if_small(leaf);
}

void KeyIndex::split(Leaves::iterator leaf) {
  const std::size_t half = leaf->second.key_count() / 2;
  KeyLeaf::Builder left;
  KeyLeaf::Builder right;
  std::string separator;
  key_bytes_ -= leaf->second.key_bytes();
  leaf->second.drain([&](std::string_view key, KeyHistory history) {
    if (left.leaf().key_count() < half) return left.add(key, std::move(history));
    if (separator.empty()) separator = left.separator(key);
    right.add(key, std::move(history));
  });
  key_bytes_ += left.leaf().key_bytes() + separator.size() + right.leaf().key_bytes();
  leaf->second = left.finish();
  leaves_.emplace_hint(std::next(leaf), std::move(separator), right.finish());
}

KeyIndex::Leaves::iterator KeyIndex::merge_if_small(Leaves::iterator leaf) {
  if (leaf == leaves_.begin()) return ++leaf;
  KeyLeaf& right = leaf->second;
  if (right.key_count() == 0) {
    key_bytes_ -= leaf->first.size();
    return leaves_.erase(leaf);
  }
  KeyLeaf& left = std::prev(leaf)->second;
  if (!fits(left.key_count() + right.key_count(), left.key_bytes() + right.key_bytes())) return ++leaf;
  key_bytes_ -= left.key_bytes() + leaf->first.size() + right.key_bytes();
  KeyLeaf::Builder both;
  for (KeyLeaf* const one : {&left, &right}) one->drain([&](std::string_view key, KeyHistory history) { both.add(key, std::move(history)); });
  left = both.finish();
  key_bytes_ += left.key_bytes();
  return leaves_.erase(leaf);
}

bool KeyIndex::compact(Revision at, CompactionCursor& cursor, CompactionBudget& budget, const Drop& drop) {
  for (auto leaf = leaf_of(cursor.key); leaf != leaves_.end();) {
    if (budget.keys == 0) {
      cursor = {leaf->first, 0};
      return false;
    }
    if (leaf->second.compactable() > at) {
      --budget.keys;
      ++leaf;
      continue;
    }
    budget.keys -= std::min(budget.keys, cost_of(leaf->second.key_count(), leaf->second.key_bytes()));
    bool is_done = false;
    change_leaf(leaf->second, [&] { is_done = compact_leaf(leaf->second, at, cursor, budget, drop); });
    if (!is_done) return false;
    leaf = merge_if_small(leaf);
  }
  return true;
}

bool KeyIndex::compact_leaf(KeyLeaf& leaf, Revision at, CompactionCursor& cursor, CompactionBudget& budget, const Drop& drop) {
  bool is_done = true;
  KeyLeaf::Builder kept;
  leaf.drain([&](std::string_view key, KeyHistory history) {
    const std::size_t count = is_done ? history.superfluous_count(at) : 0;
    std::size_t dropped = count > 0 && key == cursor.key ? cursor.version : 0;
    for (; dropped < count && budget.versions > 0; ++dropped, --budget.versions) drop(history, history[dropped]);
    if (dropped < count) {
      cursor = {std::string(key), dropped};
      is_done = false;
    } else if (count > 0) {
      history.cut_oldest(count);
    }
    if (history.size() > 0) kept.add(key, std::move(history));
  });
  leaf = kept.finish();
  return is_done;
}

void KeyIndex::Builder::add(std::string_view key, KeyHistory history) {
  if (!index_.fits(leaf_.leaf().key_count() + 1, leaf_.leaf().key_bytes() + leaf_.unshared_bytes(key))) {
    std::string separator = leaf_.separator(key);
    end_leaf();
    index_.key_bytes_ += separator.size();
    index_.leaves_.emplace_hint(index_.leaves_.end(), std::move(separator), KeyLeaf());
  }
  leaf_.add(key, std::move(history));
}

void KeyIndex::Builder::end_leaf() {
  KeyLeaf& last = index_.leaves_.rbegin()->second;
  index_.change_leaf(last, [&] { last = leaf_.finish(); });
}

KeyIndex KeyIndex::Builder::finish() {
  end_leaf();
  return std::move(index_);
}

}  // namespace mvcc
