// apps/lib/flight/blocks.h: a file of blocks, each with a length and a checksum. A recording's input log and its old pages use this format.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "apps/lib/flight/file_calls.h"
#include "core/base/varint.h"
#include "io/real/writeback.h"
#include "io/recording/medium.h"
#include "io/recording/record.h"

namespace flight::inline lockstep_internal {

inline constexpr std::size_t kBlockBytesMax = 256U << 10U;
inline constexpr std::size_t kBlockHeadBytes = 16;  // the length, its complement, the checksum

class BlockWriter {
 public:
  explicit BlockWriter(Descriptor file, std::uint64_t size = 0) : file_(std::move(file)), size_(size) {}
  // Writes one block, or several if `bytes` exceeds kBlockBytesMax. Returns false and sets errno on failure. Async-signal-safe.
  bool write(std::string_view bytes);
  int descriptor() const { return file_.get(); }
  std::uint64_t size() const { return size_; }

 private:
  Descriptor file_;
  std::uint64_t size_ = 0;
  io::real::Writeback writeback_;
};

class BlockReader {
 public:
  // Reads no further than `size`.
  BlockReader(Descriptor file, std::uint64_t size, std::uint64_t offset = 0) : file_(std::move(file)), size_(size), offset_(offset) {}
  // Returns the next block, which is valid until the next call. Returns an empty view if no complete block is left.
  std::string_view next();
  // Why reading stopped before the end of the file. Empty if it did not, or if only the last block is truncated, as after `kill -9`.
  const std::string& damage() const { return damage_; }
  std::uint64_t offset() const { return offset_; }  // where the next block begins

 private:
  Descriptor file_;
  std::uint64_t size_;
  std::uint64_t offset_ = 0;
  std::string block_;
  std::string damage_;
};

// In the input log, each chunk follows its strand and its length, and may continue in the next block.
class ChunkHead {
 public:
  explicit ChunkHead(const io::recording::Chunk& chunk)
      : size_(static_cast<std::size_t>(base::put_varint(base::put_varint(bytes_, chunk.strand), chunk.records.size()) - bytes_)) {}
  std::string_view bytes() const { return {bytes_, size_}; }

 private:
  char bytes_[2 * base::kVarintBytesMax];
  std::size_t size_;
};

class RecordingReader final : public io::recording::Source {
 public:
  RecordingReader(Descriptor file, std::uint64_t size) : blocks_(std::move(file), size) {}
  std::optional<io::recording::Chunk> next() override;
  const std::string& damage() const { return blocks_.damage(); }
  bool is_exhausted() const { return is_exhausted_; }  // next() has reached the end

 private:
  BlockReader blocks_;
  std::string bytes_;
  std::size_t used_ = 0;
  bool is_exhausted_ = false;
};

}  // namespace flight
