// core/base/varint.h: unsigned integers in seven bits per byte, least significant first (Protocol Buffers, "Encoding").
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace base::inline lockstep_internal {

inline constexpr std::size_t kVarintBytesMax = 10;

inline std::size_t varint_size(std::uint64_t value) {
  std::size_t size = 1;
  for (; value >= 0x80U; value >>= 7U) ++size;
  return size;
}

// Writes `value` at `out`, which has space for kVarintBytesMax, and returns the end of what it wrote.
inline char* put_varint(char* out, std::uint64_t value) {
  for (; value >= 0x80U; value >>= 7U) *out++ = static_cast<char>(value | 0x80U);
  *out++ = static_cast<char>(value);
  return out;
}

inline void append_varint(std::string& out, std::uint64_t value) {
  for (; value >= 0x80U; value >>= 7U) out.push_back(static_cast<char>(value | 0x80U));
  out.push_back(static_cast<char>(value));
}

// Reads a varint that this process has written, and moves `at` behind it.
inline std::uint64_t read_varint(const char*& at) {
  std::uint64_t value = static_cast<std::uint8_t>(*at++);
  if (value < 0x80U) return value;
  value &= 0x7fU;
  for (unsigned shift = 7;; shift += 7) {
    const auto byte = static_cast<std::uint8_t>(*at++);
    value |= std::uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80U) return value;
  }
}

// Removes a varint from the front of `in`. Returns nullopt if `in` ends first or the varint is too long; the bytes read are then removed
// too.
inline std::optional<std::uint64_t> take_varint(std::string_view& in) {
  std::uint64_t value = 0;
  for (unsigned shift = 0; shift < 64 && !in.empty(); shift += 7) {
    const auto byte = static_cast<std::uint8_t>(in.front());
    in.remove_prefix(1);
    value |= std::uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80U) return value;
  }
  return std::nullopt;
}

}  // namespace base
