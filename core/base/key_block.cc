#include "core/base/key_block.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>

#include "core/base/assert.h"
#include "core/base/prefetch.h"
#include "core/base/varint.h"

namespace base::inline lockstep_internal {

namespace {

constexpr std::size_t kHeadBytesMax = 2 * kVarintBytesMax + 1;

// Writes the three sizes that start an entry, and returns their end.
char* put_head(char* out, std::size_t shared, std::size_t rest_size, std::size_t value_size) {
  ASSERT(value_size <= UINT8_MAX);
  out = put_varint(put_varint(out, shared), rest_size);
  *out = static_cast<char>(value_size);
  return out + 1;
}

class EntryHead {
 public:
  EntryHead(std::size_t shared, std::size_t rest_size, std::size_t value_size)
      : size_(static_cast<std::size_t>(put_head(bytes_.data(), shared, rest_size, value_size) - bytes_.data())) {}
  std::string_view bytes() const { return {bytes_.data(), size_}; }

 private:
  std::array<char, kHeadBytesMax> bytes_{};
  std::size_t size_ = 0;
};

}  // namespace

std::size_t common_prefix_size(std::string_view a, std::string_view b) {
  constexpr std::size_t kWord = 8;
  const std::size_t size = std::min(a.size(), b.size());
  std::size_t same = 0;
  while (same + kWord <= size && std::memcmp(a.data() + same, b.data() + same, kWord) == 0) same += kWord;
  while (same < size && a[same] == b[same]) ++same;
  return same;
}

[[gnu::always_inline]] inline KeyBlock::Entry KeyBlock::entry_at(std::size_t offset) const {
  const char* at = bytes_.get() + offset;
  const std::size_t shared = read_varint(at);
  const std::size_t rest_size = read_varint(at);
  const std::size_t value_size = static_cast<std::uint8_t>(*at++);
  return {shared, {at, rest_size}, {at + rest_size, value_size}, static_cast<std::size_t>(at - bytes_.get()) + rest_size + value_size};
}

KeyBlock::Cursor::Cursor(const KeyBlock& block, std::string_view from) : block_(block) {
  const Place place = block.locate(from);
  offset_ = place.offset;
  key_ = from.substr(0, place.shared_before);  // the entry there shares no more than this with the previous one
}

bool KeyBlock::Cursor::next() {
  if (offset_ == block_.size()) return false;
  const Entry entry = block_.entry_at(offset_);
  key_.erase(entry.shared).append(entry.rest);
  value_ = entry.value;
  offset_ = entry.end;
  return true;
}

KeyBlock::Place KeyBlock::locate(std::string_view key) const {
  prefetch({bytes_.get(), size_});
  std::size_t matched = 0;  // with the previous entry, which is below `key`
  for (std::size_t offset = 0; offset < size_;) {
    // Most entries have sizes of one byte. They share more with the previous one than `key` does, or their next byte is below that of `key`.
    const auto* const head = reinterpret_cast<const std::uint8_t*>(bytes_.get() + offset);
    const auto has_lower_byte = [&] { return head[1] > 0 && matched < key.size() && head[3] < static_cast<std::uint8_t>(key[matched]); };
    if ((head[0] | head[1]) < 0x80U && (head[0] > matched || (head[0] == matched && has_lower_byte()))) {
      offset += std::size_t{3} + head[1] + head[2];
      continue;
    }
    const Entry entry = entry_at(offset);
    if (entry.shared < matched) return {offset, matched, entry.shared, false};
    if (entry.shared == matched) {
      const std::size_t same = common_prefix_size(key.substr(matched), entry.rest);
      const bool has_key_ended = matched + same == key.size();
      if (same == entry.rest.size() && has_key_ended) return {offset, matched, 0, true};
      if (same < entry.rest.size() && (has_key_ended || std::char_traits<char>::lt(key[matched + same], entry.rest[same])))
        return {offset, matched, matched + same, false};
      matched += same;
    }
    offset = entry.end;
  }
  return {size_, matched, 0, false};
}

std::string_view KeyBlock::value(const Place& place) const { return entry_at(place.offset).value; }

void KeyBlock::replace(const Place& place, std::string_view value) {
  ASSERT(place.is_found);
  ASSERT(value.size() <= UINT8_MAX);
  const Entry entry = entry_at(place.offset);
  const std::size_t begin = entry.end - entry.value.size();
  bytes_.get()[begin - entry.rest.size() - 1] = static_cast<char>(value.size());
  splice(begin, entry.end, {value});
}

void KeyBlock::erase(const Place& place) {
  ASSERT(place.is_found);
  const Entry gone = entry_at(place.offset);
  if (gone.end == size_) return splice(place.offset, gone.end, {});
  const Entry next = entry_at(gone.end);
  const std::size_t shared = std::min(gone.shared, next.shared);
  const std::string inherited(gone.rest.substr(0, next.shared - shared));
  const EntryHead head(shared, inherited.size() + next.rest.size(), next.value.size());
  splice(place.offset, next.end - next.value.size() - next.rest.size(), {head.bytes(), inherited});
}

void KeyBlock::insert(const Place& place, std::string_view key, std::string_view value) {
  ASSERT(!place.is_found);
  const std::string_view rest = key.substr(place.shared_before);
  const EntryHead head(place.shared_before, rest.size(), value.size());
  if (place.offset == size_) return splice(place.offset, place.offset, {head.bytes(), rest, value});
  const Entry next = entry_at(place.offset);
  const std::size_t kept = next.rest.size() - (place.shared_after - next.shared);
  const EntryHead next_head(place.shared_after, kept, next.value.size());
  splice(place.offset, next.end - next.value.size() - kept, {head.bytes(), rest, value, next_head.bytes()});
}

void KeyBlock::append(std::string_view last, std::string_view key, std::string_view value) {
  constexpr std::size_t kUsualBytes = 2048;
  const std::size_t shared = common_prefix_size(last, key);
  const std::size_t offset = size_;
  ASSERT(offset == 0 || (shared < key.size() && (shared == last.size() || std::char_traits<char>::lt(last[shared], key[shared]))));
  const std::size_t size_max = offset + kHeadBytesMax + key.size() - shared + value.size();
  if (size_max > capacity_) reallocate(std::max({size_max, kUsualBytes, 2 * offset}));
  char* end = put_head(bytes_.get() + offset, shared, key.size() - shared, value.size());
  end = std::copy(value.begin(), value.end(), std::copy(key.begin() + shared, key.end(), end));
  size_ = static_cast<std::uint32_t>(end - bytes_.get());
}

void KeyBlock::splice(std::size_t begin, std::size_t end, std::initializer_list<std::string_view> parts) {
  constexpr std::size_t kSpareBytes = 64;
  std::size_t size = 0;
  for (const std::string_view part : parts) size += part.size();
  const std::size_t total = size_ - (end - begin) + size;
  if (total > capacity_) reallocate(total + kSpareBytes);
  std::memmove(bytes_.get() + begin + size, bytes_.get() + end, size_ - end);
  char* out = bytes_.get() + begin;
  for (const std::string_view part : parts) out = std::copy(part.begin(), part.end(), out);
  size_ = static_cast<std::uint32_t>(total);
}

void KeyBlock::reallocate(std::size_t capacity) {
  ASSERT(size_ <= capacity && capacity <= UINT32_MAX);
  auto bytes = std::make_shared_for_overwrite<char[]>(capacity);  // NOLINT(modernize-avoid-c-arrays)
  std::copy_n(bytes_.get(), size_, bytes.get());
  bytes_ = std::move(bytes);
  capacity_ = static_cast<std::uint32_t>(capacity);
}

}  // namespace base
