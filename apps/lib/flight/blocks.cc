#include "apps/lib/flight/blocks.h"

#include "core/base/codec.h"
#include "core/base/hash.h"

namespace flight::inline lockstep_internal {

bool BlockWriter::write(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::string_view block = bytes.substr(0, kBlockBytesMax);
    bytes.remove_prefix(block.size());
    const std::uint64_t words[] = {block.size() | ~block.size() << 32U, base::hash64(block, size_)};
    char head[kBlockHeadBytes];
    for (std::size_t i = 0; i < sizeof head; ++i) head[i] = static_cast<char>(words[i / 8] >> (8 * (i % 8)));
    if (!write_at(file_.get(), size_, {head, sizeof head}) || !write_at(file_.get(), size_ + sizeof head, block)) return false;
    size_ += sizeof head + block.size();
    writeback_.on_write(file_.get(), sizeof head + block.size());
  }
  return true;
}

std::string_view BlockReader::next() {
  const auto damaged = [this](const std::string& how) {
    damage_ = "the block at byte " + std::to_string(offset_) + " " + how;
    return std::string_view();
  };
  if (size_ - offset_ < kBlockHeadBytes) return {};
  if (!read_at(file_.get(), offset_, kBlockHeadBytes, block_)) return damaged("cannot be read");
  base::ByteReader head(block_);
  const std::uint32_t length = head.u32();
  const std::uint32_t complement = head.u32();
  const std::uint64_t checksum = head.u64();
  if (length != ~complement || length > kBlockBytesMax) return damaged("has a wrong length");
  if (size_ - offset_ - kBlockHeadBytes < length) return {};
  if (!read_at(file_.get(), offset_ + kBlockHeadBytes, length, block_)) return damaged("cannot be read");
  if (base::hash64(block_, offset_) != checksum) return damaged("does not match its checksum");
  offset_ += kBlockHeadBytes + length;
  return block_;
}

std::optional<io::recording::Chunk> RecordingReader::next() {
  for (;;) {
    std::string_view rest = std::string_view(bytes_).substr(used_);
    const std::optional<std::uint64_t> strand = base::take_varint(rest);
    const std::optional<std::uint64_t> length = base::take_varint(rest);
    if (strand && length && *length <= rest.size()) {
      used_ = bytes_.size() - rest.size() + *length;
      return io::recording::Chunk{*strand, rest.substr(0, *length)};
    }
    const std::string_view block = blocks_.next();
    is_exhausted_ = block.empty();
    if (is_exhausted_) return std::nullopt;
    bytes_.erase(0, std::exchange(used_, 0));
    bytes_ += block;
  }
}

}  // namespace flight
