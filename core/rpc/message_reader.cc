#include "core/rpc/message_reader.h"

#include <algorithm>
#include <bit>

#include "core/base/assert.h"
#include "core/base/release.h"

namespace rpc::inline lockstep_internal {
namespace {

constexpr std::size_t kReaderKeptCapacity = 64U << 10U;  // a larger buffer is given back after its message

void clear_buffer(std::string& buffer) {
  if (buffer.capacity() > kReaderKeptCapacity) {
    base::release(buffer);
  } else {
    buffer.clear();
  }
}

// A string that has something in it at least doubles when it reserves more.
void grow(std::string& buffer, std::size_t capacity) {
  std::string grown;
  grown.reserve(capacity);
  grown.append(buffer);
  buffer.swap(grown);
}

}  // namespace

// The length is put together in a register: four bytes that were stored one by one cannot be read as one word before they have left for the cache,
// and behind much that was copied that takes longer than the rest of a small message.
void append_message_prefix(std::string& out, std::size_t size, bool is_packed) {
  ASSERT(size <= UINT32_MAX);
  auto length = static_cast<std::uint32_t>(size);
  if constexpr (std::endian::native == std::endian::little) length = __builtin_bswap32(length);
  out.push_back(is_packed ? '\1' : '\0');
  out.append(reinterpret_cast<const char*>(&length), sizeof length);
}

MessageReader::Step MessageReader::next(std::string_view& bytes) {
  if (body_taken_) {
    clear_buffer(body_);
    body_taken_ = false;
  }
  if (prefix_size_ < kMessagePrefixBytes) {
    const std::size_t count = std::min(bytes.size(), kMessagePrefixBytes - prefix_size_);
    std::copy_n(bytes.data(), count, prefix_.begin() + static_cast<std::ptrdiff_t>(prefix_size_));
    prefix_size_ += count;
    bytes.remove_prefix(count);
    if (prefix_size_ < kMessagePrefixBytes) return {Outcome::incomplete, {}, 0, false};
    body_size_ = 0;
    for (std::size_t at = 1; at < kMessagePrefixBytes; ++at) body_size_ = body_size_ << 8U | static_cast<unsigned char>(prefix_[at]);
  }
  // A refused prefix stays, so that every further call refuses again.
  const bool is_packed = prefix_[0] == 1;
  if (is_packed && !accepts_packed_) return {Outcome::compressed, {}, body_size_, true};
  if (!is_packed && prefix_[0] != 0) return {Outcome::malformed, {}, body_size_, false};
  if (body_size_ > size_max_) return {Outcome::too_large, {}, body_size_, is_packed};

  if (body_.empty() && bytes.size() >= body_size_) {
    const std::string_view message = bytes.substr(0, body_size_);
    bytes.remove_prefix(body_size_);
    prefix_size_ = 0;
    return {Outcome::message, message, body_size_, is_packed};
  }
  const std::size_t count = std::min(bytes.size(), body_size_ - body_.size());
  // No further than the message goes: what a client announces and does not send costs nothing, and what it sends not twice.
  const std::size_t size = body_.size() + count;
  if (size > body_.capacity()) grow(body_, std::min(body_size_, std::max(size, 2 * body_.capacity())));
  body_.append(bytes.substr(0, count));
  bytes.remove_prefix(count);
  if (body_.size() < body_size_) return {Outcome::incomplete, {}, 0, false};
  prefix_size_ = 0;
  body_taken_ = true;
  return {Outcome::message, body_, body_size_, is_packed};
}

void MessageReader::reset(std::size_t size_max) {
  size_max_ = size_max;
  accepts_packed_ = false;
  prefix_size_ = 0;
  body_taken_ = false;
  clear_buffer(body_);
}

}  // namespace rpc
