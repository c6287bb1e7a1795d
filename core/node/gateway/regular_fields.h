// core/node/gateway/regular_fields.h: the fields of a serialized message as a parser would keep them. The JSON writer uses these.
//
// A message is regular if its known fields are in the order of their numbers, the keys of each map ascend, and a parser keeps them all.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <list>
#include <string>
#include <string_view>
#include <vector>

#include "core/node/gateway/json_types.h"

namespace node::inline lockstep_internal {

struct MapKey {
  std::uint64_t number = 0;
  std::string_view text;
  friend auto operator<=>(const MapKey&, const MapKey&) = default;
};
MapKey key_of_entry(const JsonField& map, std::string_view entry);

// Whether a parser takes this value, or a part of it, for an unknown field, because a closed enum lacks the number. `bits` is a varint, and
// `contents` are packed values or the entry of a map.
bool has_unknown_number(const JsonField& field, base::wire::WireType type, std::uint64_t bits, std::string_view contents);

// The last value of each singular field, all of its messages merged, the last member of each oneof, and the last entry for each key.
struct RegularFields {
  // Requires: `bytes` are well-formed, and outlive this object.
  RegularFields(const JsonType& type, std::string_view bytes);
  RegularFields(const RegularFields&) = delete;

  std::vector<std::string_view> fields;  // with their tags, in the order of their numbers
  std::list<std::string> copies;         // the fields that had to be rewritten
  std::size_t copied_bytes = 0;
};

}  // namespace node
