#include "io/sim/file_image.h"

#include <algorithm>
#include <cstring>

namespace io::sim::inline lockstep_internal {

bool is_all_zero(std::span<const std::byte> data) {
  // Every byte equals the one before it, and the first is zero.
  return data.empty() || (data[0] == std::byte{0} && std::memcmp(data.data(), data.data() + 1, data.size() - 1) == 0);
}

FileImage::Chunk& FileImage::own(std::shared_ptr<Chunk>& chunk) {
  if (chunk.use_count() > 1) chunk = std::make_shared<Chunk>(*chunk);
  return *chunk;
}

std::size_t FileImage::read(std::uint64_t offset, std::span<std::byte> into) const {
  if (offset >= size_) return 0;
  const std::size_t total = static_cast<std::size_t>(std::min<std::uint64_t>(into.size(), size_ - offset));
  for (std::size_t done = 0; done < total;) {
    const std::size_t within = static_cast<std::size_t>((offset + done) % kChunkBytes);
    const std::size_t count = std::min(total - done, kChunkBytes - within);
    const Chunk* const chunk = chunks_[static_cast<std::size_t>((offset + done) / kChunkBytes)].get();
    if (chunk == nullptr) {
      std::memset(into.data() + done, 0, count);
    } else {
      std::memcpy(into.data() + done, chunk->data() + within, count);
    }
    done += count;
  }
  return total;
}

void FileImage::write(std::uint64_t offset, std::span<const std::byte> data) {
  if (offset + data.size() > size_) resize(offset + data.size());
  for (std::size_t done = 0; done < data.size();) {
    const std::size_t within = static_cast<std::size_t>((offset + done) % kChunkBytes);
    const std::size_t count = std::min(data.size() - done, kChunkBytes - within);
    const std::span<const std::byte> part = data.subspan(done, count);
    std::shared_ptr<Chunk>& chunk = chunks_[static_cast<std::size_t>((offset + done) / kChunkBytes)];
    done += count;
    if (!chunk && is_all_zero(part)) continue;  // zero-filled files stay holes
    const bool is_replaced = count == kChunkBytes && chunk.use_count() != 1;
    if (is_replaced) chunk = std::make_shared_for_overwrite<Chunk>();
    else if (!chunk) chunk = std::make_shared<Chunk>();
    std::memcpy(own(chunk).data() + within, part.data(), count);
  }
}

void FileImage::resize(std::uint64_t size) {
  if (size < size_) {
    const std::size_t within = static_cast<std::size_t>(size % kChunkBytes);
    const std::size_t last = static_cast<std::size_t>(size / kChunkBytes);
    if (within != 0 && chunks_[last]) std::memset(own(chunks_[last]).data() + within, 0, kChunkBytes - within);
  }
  chunks_.resize(static_cast<std::size_t>((size + kChunkBytes - 1) / kChunkBytes));
  size_ = size;
}

}  // namespace io::sim
