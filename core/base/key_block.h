// core/base/key_block.h: a few sorted keys with short values, prefix-compressed in one allocation.
//
// An entry is: bytes shared with the previous key (varint), size of the rest (varint), size of the value (one byte), the rest, the value.
// The shared prefix is always the longest possible, so a search skips most entries without looking at their keys.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace base::inline lockstep_internal {

std::size_t common_prefix_size(std::string_view a, std::string_view b);

class KeyBlock {
 public:
  // Where a key is, or belongs. Any change of the block invalidates it.
  struct Place {
    std::size_t offset = 0;
    std::size_t shared_before = 0;  // bytes that the key shares with the previous one
    std::size_t shared_after = 0;   // if it is not found: with the next one
    bool is_found = false;
  };

  // Iterates from the first key at or above `from`. The block must not change meanwhile.
  class Cursor {
   public:
    Cursor(const KeyBlock& block, std::string_view from);
    // Moves to the next entry; call it first. Returns false after the last one.
    bool next();
    std::string_view key() const { return key_; }
    std::string_view value() const { return value_; }

   private:
    const KeyBlock& block_;
    std::size_t offset_ = 0;  // the offset of the next entry
    std::string key_;
    std::string_view value_;
  };

  KeyBlock() = default;
  KeyBlock(KeyBlock&& other) noexcept { *this = std::move(other); }
  KeyBlock& operator=(KeyBlock&& other) noexcept {
    bytes_ = std::move(other.bytes_);
    size_ = std::exchange(other.size_, 0);
    capacity_ = std::exchange(other.capacity_, 0);
    return *this;
  }
  // Returns a block with the same memory. Call unshare() on either before you change it.
  KeyBlock share() const { return *this; }
  void unshare() { reallocate(size_); }

  Place locate(std::string_view key) const;
  // These three require a place that was found. Values have at most 255 bytes.
  std::string_view value(const Place& place) const;
  void replace(const Place& place, std::string_view value);
  void erase(const Place& place);
  // Requires: locate(key) returned `place`, and did not find the key.
  void insert(const Place& place, std::string_view key, std::string_view value);
  // Requires: `last` is the block's last key and is below `key`, or both it and the block are empty. Call shrink() after the last one.
  void append(std::string_view last, std::string_view key, std::string_view value);
  void shrink() { reallocate(size_); }

  std::size_t size() const { return size_; }

 private:
  struct Entry {
    std::size_t shared = 0;
    std::string_view rest;
    std::string_view value;
    std::size_t end = 0;  // offset of the next entry
  };
  KeyBlock(const KeyBlock&) = default;
  void reallocate(std::size_t capacity);
  Entry entry_at(std::size_t offset) const;
  // Replaces the bytes [begin, end). The parts must not point into the block.
  void splice(std::size_t begin, std::size_t end, std::initializer_list<std::string_view> parts);

  std::shared_ptr<char[]> bytes_;  // NOLINT(modernize-avoid-c-arrays)
  std::uint32_t size_ = 0;
  std::uint32_t capacity_ = 0;
};

}  // namespace base
