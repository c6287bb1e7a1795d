// core/base/proto_wire.h: the few pieces of the protobuf wire format that we write and read by hand.
//
// Records go from the store into an answer as they are, without being decoded; what stands around them is
// written with these. (Protocol Buffers, "Encoding".)
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/varint.h"

namespace base::wire::inline lockstep_internal {

inline constexpr std::uint32_t kVarint = 0;
inline constexpr std::uint32_t kBytes = 2;

constexpr std::uint32_t tag(std::uint32_t field, std::uint32_t type) { return (field << 3U) | type; }

// proto3 leaves zeros and empty bytes out.
inline void append_int64(std::string& out, std::uint32_t field, std::int64_t value) {
  if (value == 0) return;
  base::append_varint(out, tag(field, kVarint));
  base::append_varint(out, static_cast<std::uint64_t>(value));
}
inline void append_message(std::string& out, std::uint32_t field, std::string_view bytes) {
  base::append_varint(out, tag(field, kBytes));
  base::append_varint(out, bytes.size());
  out.append(bytes);
}
inline void append_bytes(std::string& out, std::uint32_t field, std::string_view bytes) {
  if (!bytes.empty()) append_message(out, field, bytes);
}

// Takes length-prefixed bytes off the front.
inline std::optional<std::string_view> take_bytes(std::string_view& in) {
  const std::optional<std::uint64_t> size = base::take_varint(in);
  if (!size || *size > in.size()) return std::nullopt;
  const std::string_view bytes = in.substr(0, *size);
  in.remove_prefix(*size);
  return bytes;
}

}  // namespace base::wire
