// sim/etcd/history/json_line.h: reads a line that is one JSON object, whose members are integers, strings, or arrays of those.
//
// Strings are bytes, one character each: ASCII as it is, everything else as \u00XX, as base::escaped() writes them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/result.h"
#include "sim/etcd/history/history.h"

namespace sim::etcd::inline lockstep_internal {

struct JsonMember {
  std::string name;
  bool is_array = false;  // otherwise it has exactly one value
  std::vector<std::variant<std::int64_t, std::string_view>> values = {};
};

// Returns the members in the order of the text, including repeated ones. Their strings are stored in `arena`.
base::Result<std::vector<JsonMember>> read_json_line(std::string_view text, ByteArena& arena);

}  // namespace sim::etcd
