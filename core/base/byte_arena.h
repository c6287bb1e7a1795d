// core/base/byte_arena.h: memory for many short strings that end together. Adding one never moves the others.
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

namespace base::inline lockstep_internal {

class ByteArena {
 public:
  // The bytes are not initialized. They live until clear().
  std::span<char> allocate(std::size_t size) {
    if (free_.size() < size) add_block(size);
    const std::span<char> bytes = free_.first(size);
    free_ = free_.subspan(size);
    return bytes;
  }

  std::string_view keep(std::string_view bytes) {
    const std::span<char> copy = allocate(bytes.size());
    std::copy(bytes.begin(), bytes.end(), copy.begin());
    return {copy.data(), copy.size()};
  }

  // The last block stays for the next use, unless it was made for one long string.
  void clear() {
    const bool keeps_block = !blocks_.empty() && blocks_.back().size <= kBlockBytesMax;
    blocks_.erase(blocks_.begin(), blocks_.end() - (keeps_block ? 1 : 0));
    free_ = keeps_block ? std::span(blocks_.back().bytes.get(), blocks_.back().size) : std::span<char>();
  }

 private:
  // Blocks double in size, so that an arena with few bytes needs little memory.
  static constexpr std::size_t kBlockBytesMin = 256;
  static constexpr std::size_t kBlockBytesMax = 64U << 10U;

  struct Block {
    std::unique_ptr<char[]> bytes;  // NOLINT(modernize-avoid-c-arrays): a vector would fill it with zeros
    std::size_t size = 0;
  };

  void add_block(std::size_t size_min) {
    const std::size_t usual_size = blocks_.empty() ? kBlockBytesMin : std::min(2 * blocks_.back().size, kBlockBytesMax);
    const std::size_t size = std::max(usual_size, size_min);
    blocks_.push_back({std::make_unique_for_overwrite<char[]>(size), size});  // NOLINT(modernize-avoid-c-arrays)
    free_ = {blocks_.back().bytes.get(), size};
  }

  std::vector<Block> blocks_;
  std::span<char> free_;  // the end of the last block
};

}  // namespace base
