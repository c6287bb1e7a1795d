#include "storage/mvcc/key_leaf.h"

#include <algorithm>
#include <array>

#include "core/base/assert.h"
#include "core/base/varint.h"

namespace mvcc::inline lockstep_internal {

// Varints: 2 × history + 1; or 2 × version, modified, modified − created (not in a tombstone), row.
class KeyLeaf::PackedSlot {
 public:
  explicit PackedSlot(const Slot& slot) {
    const KeyVersion& only = slot.only;
    char* end = base::put_varint(bytes_.data(), slot.history != 0 ? 2 * slot.history + 1 : 2 * only.version);
    if (slot.history == 0) {
      end = base::put_varint(end, only.modified.value());
      if (!only.is_tombstone()) end = base::put_varint(end, only.modified.value() - only.created.value());
      end = base::put_varint(end, only.row.value());
    }
    size_ = static_cast<std::size_t>(end - bytes_.data());
  }
  std::string_view bytes() const { return {bytes_.data(), size_}; }

 private:
  std::array<char, 4 * base::kVarintBytesMax> bytes_{};
  std::size_t size_ = 0;
};

KeyLeaf::Slot KeyLeaf::unpack(std::string_view bytes) {
  const char* at = bytes.data();
  const std::uint64_t first = base::read_varint(at);
  if (first % 2 == 1) return {first / 2};
  KeyVersion only;
  only.version = first / 2;
  only.modified = Revision(base::read_varint(at));
  if (!only.is_tombstone()) only.created = Revision(only.modified.value() - base::read_varint(at));
  only.row = RowId(base::read_varint(at));
  return {0, only};
}

std::optional<KeyVersion> KeyLeaf::find(std::string_view key, Revision at) const {
  const base::KeyBlock::Place place = block_.locate(key);
  if (!place.is_found) return std::nullopt;
  const auto copy = [](const KeyVersion* version) { return version == nullptr ? std::nullopt : std::optional(*version); };
  const Slot slot = unpack(block_.value(place));
  return slot.history == 0 ? copy(KeyHistory(slot.only).live_at(at)) : copy(histories_[slot.history - 1].live_at(at));
}

KeyHistory& KeyLeaf::history_at(const base::KeyBlock::Place& place) {
  ASSERT(place.is_found);
  const Slot slot = unpack(block_.value(place));
  if (slot.history != 0) return histories_[slot.history - 1];
  histories_.emplace_back(slot.only);
  block_.replace(place, PackedSlot({histories_.size()}).bytes());
  return histories_.back();
}

KeyVersion KeyLeaf::put(std::string_view key, Revision revision, RowId row) {
  const base::KeyBlock::Place place = block_.locate(key);
  KeyVersion next{revision, revision, 1, row};
  if (place.is_found) {
    KeyHistory& history = history_at(place);
    next = history.next_put(revision, row);
    if (history.newest().is_tombstone()) ++live_key_count_;
    history.push(next);
    compactable_ = std::min(compactable_, revision);
  } else {
    block_.insert(place, key, PackedSlot({0, next}).bytes());
    ++key_count_;
    ++live_key_count_;
  }
  changed_ = std::max(changed_, revision);
  return next;
}

void KeyLeaf::erase(std::string_view key, Revision revision, RowId row) {
  KeyHistory& history = history_at(block_.locate(key));
  ASSERT(!history.newest().is_tombstone());
  history.push({revision, Revision(), 0, row});
  --live_key_count_;
  compactable_ = std::min(compactable_, revision);
  changed_ = std::max(changed_, revision);
}

void KeyLeaf::append(std::string_view key, const KeyVersion& version) {
  const base::KeyBlock::Place place = block_.locate(key);
  if (place.is_found) {
    KeyHistory& history = history_at(place);
    if (!history.newest().is_tombstone()) --live_key_count_;
    history.push(version);
  } else {
    block_.insert(place, key, PackedSlot({0, version}).bytes());
    ++key_count_;
  }
  if (!version.is_tombstone()) ++live_key_count_;
  if (place.is_found || version.is_tombstone()) compactable_ = std::min(compactable_, version.modified);
  changed_ = std::max(changed_, version.modified);
}

void KeyLeaf::undo(std::string_view key, RowId row) {
  const base::KeyBlock::Place place = block_.locate(key);
  ASSERT(place.is_found);
  const Slot slot = unpack(block_.value(place));
  KeyHistory only(slot.only);
  KeyHistory& history = slot.history == 0 ? only : histories_[slot.history - 1];
  ASSERT(history.newest().row == row);
  if (!history.newest().is_tombstone()) --live_key_count_;
  history.pop();
  if (history.size() == 0) {
    block_.erase(place);
    --key_count_;
  } else if (!history.newest().is_tombstone()) {
    ++live_key_count_;
  }
}

void KeyLeaf::Builder::add(std::string_view key, KeyHistory history) {
  ++leaf_.key_count_;
  if (!history.newest().is_tombstone()) ++leaf_.live_key_count_;
  leaf_.changed_ = std::max(leaf_.changed_, history.newest().modified);
  if (history[0].is_tombstone()) leaf_.compactable_ = std::min(leaf_.compactable_, history[0].modified);
  Slot slot{0, history[0]};
  if (history.size() > 1) {
    leaf_.compactable_ = std::min(leaf_.compactable_, history[1].modified);
    leaf_.histories_.push_back(std::move(history));
    slot.history = leaf_.histories_.size();
  }
  leaf_.block_.append(last_key_, key, PackedSlot(slot).bytes());
  last_key_ = key;
}

KeyLeaf KeyLeaf::Builder::finish() {
  last_key_.clear();
  leaf_.block_.shrink();
  return std::exchange(leaf_, {});
}

}  // namespace mvcc
