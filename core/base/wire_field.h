// core/base/wire_field.h: splits a serialized protobuf message into its fields, including groups, without knowing its type.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "core/base/proto_wire.h"
#include "core/base/varint.h"

namespace base::wire::inline lockstep_internal {

enum class WireType : std::uint8_t { varint = 0, fixed64 = 1, bytes = 2, start_group = 3, end_group = 4, fixed32 = 5 };

inline constexpr int kGroupDepthMax = 100;  // as in protobuf's parser

struct WireField {
  int number = 0;
  WireType type = WireType::varint;
  std::string_view whole = {};     // with its tag
  std::string_view contents = {};  // set for bytes and for a group
};

inline bool skip_bytes(std::string_view& in, std::size_t size) {
  if (in.size() < size) return false;
  in.remove_prefix(size);
  return true;
}

inline bool take_field(std::string_view& in, WireField& field, int group_depth = 0);

// Removes the field's value from the front of `in`.
inline bool take_value(std::string_view& in, WireField& field, int group_depth) {
  switch (field.type) {
    case WireType::varint: return take_varint(in).has_value();
    case WireType::fixed64: return skip_bytes(in, 8);
    case WireType::fixed32: return skip_bytes(in, 4);
    case WireType::end_group: return group_depth > 0;
    case WireType::bytes: {
      const std::optional<std::string_view> contents = take_bytes(in);
      field.contents = contents.value_or(std::string_view());
      return contents.has_value();
    }
    case WireType::start_group: {
      const char* const begin = in.data();
      WireField inner;
      while (inner.type != WireType::end_group) {
        if (group_depth == kGroupDepthMax || !take_field(in, inner, group_depth + 1)) return false;
      }
      field.contents = {begin, inner.whole.data()};
      return true;
    }
  }
  return false;
}

// Removes one field from the front of `in`. Returns false if there is none.
inline bool take_field(std::string_view& in, WireField& field, int group_depth) {
  const char* const begin = in.data();
  const std::optional<std::uint64_t> tag = take_varint(in);
  if (!tag) return false;
  field = {static_cast<int>(*tag >> 3U), static_cast<WireType>(*tag & 7U)};
  if (!take_value(in, field, group_depth)) return false;
  field.whole = {begin, in.data()};
  return true;
}

}  // namespace base::wire
