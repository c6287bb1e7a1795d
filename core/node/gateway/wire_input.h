// core/node/gateway/wire_input.h: a range of a serialized message that may lie in several strings. A copy reads on independently.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace node::inline lockstep_internal {

class WireInput {
 public:
  WireInput() = default;
  explicit WireInput(std::string_view bytes) : part_(bytes), size_(bytes.size()) {}
  explicit WireInput(std::span<const std::string> parts) : next_(parts.data()) {
    for (const std::string& part : parts) size_ += part.size();
  }

  std::size_t size() const { return size_; }
  bool is_empty() const { return size_ == 0; }
  // The part behind the one that it reads, if it has parts.
  const std::string* next_part() const { return next_; }

  // The next bytes, as many as lie together. Empty only at the end.
  std::string_view front() {
    while (part_.empty() && size_ > 0) part_ = *next_++;
    return {part_.data(), std::min(part_.size(), size_)};
  }

  // These two require that so many bytes are left.
  WireInput take(std::size_t size) {
    WireInput taken = *this;
    taken.size_ = size;
    size_ -= size;
    for (; size > part_.size(); part_ = *next_++) size -= part_.size();
    part_.remove_prefix(size);
    return taken;
  }
  // The view may be into `buffer`.
  std::string_view take_together(std::size_t size, std::string& buffer) {
    WireInput taken = take(size);
    if (taken.front().size() == size) return taken.front();
    for (buffer.clear(); !taken.is_empty(); taken.take(taken.front().size())) buffer.append(taken.front());
    return buffer;
  }

  std::optional<std::uint64_t> take_varint() {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 64 && size_ > 0; shift += 7) {
      const std::uint8_t byte = take_byte();
      value |= std::uint64_t{byte & 0x7FU} << shift;
      if (byte < 0x80U) return value;
    }
    return std::nullopt;
  }
  std::optional<std::uint64_t> take_fixed(std::size_t size) {
    if (size_ < size) return std::nullopt;
    std::uint64_t value = 0;
    for (std::size_t i = 0; i < size; ++i) value |= std::uint64_t{take_byte()} << (8 * i);
    return value;
  }

 private:
  std::uint8_t take_byte() {
    while (part_.empty()) part_ = *next_++;
    const auto byte = static_cast<std::uint8_t>(part_.front());
    part_.remove_prefix(1);
    --size_;
    return byte;
  }

  std::string_view part_;  // the rest of the current one, which may reach beyond the range
  const std::string* next_ = nullptr;
  std::size_t size_ = 0;
};

}  // namespace node
