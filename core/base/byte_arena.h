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

  // One block of the usual size stays for the next use.
  void clear() {
    const bool keeps_block = !blocks_.empty() && blocks_.front().size == kBlockBytes;
    blocks_.resize(keeps_block ? 1 : 0);
    free_ = keeps_block ? std::span(blocks_.front().bytes.get(), kBlockBytes) : std::span<char>();
  }

 private:
  static constexpr std::size_t kBlockBytes = 64U << 10U;

  struct Block {
    std::unique_ptr<char[]> bytes;  // NOLINT(modernize-avoid-c-arrays): a vector would fill it with zeros
    std::size_t size = 0;
  };

  void add_block(std::size_t size_min) {
    const std::size_t size = std::max(kBlockBytes, size_min);
    blocks_.push_back({std::make_unique_for_overwrite<char[]>(size), size});  // NOLINT(modernize-avoid-c-arrays)
    free_ = {blocks_.back().bytes.get(), size};
  }

  std::vector<Block> blocks_;
  std::span<char> free_;  // the end of the last block
};

}  // namespace base
