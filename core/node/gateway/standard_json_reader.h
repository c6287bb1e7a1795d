// core/node/gateway/standard_json_reader.h: reads a message from JSON by protobuf's mapping (https://protobuf.dev/programming-guides/json/).
//
// Protobuf's own parser is not used, because in 3.21 it drops or changes parts of a request without an error, and because its results differ
// between the releases that the members of one cluster may have. This reader stores what the text says, or refuses it.
#pragma once

#include <cstdint>
#include <string>

#include <google/protobuf/descriptor.h>

#include "core/base/result.h"
#include "core/node/gateway/json_tree.h"

namespace node::inline lockstep_internal {

enum class JsonSource : std::uint8_t {
  request,    // `-0` is zero, a scalar field that appears twice has the later value, and a date is truncated to nanoseconds.
  edit_file,  // `-0` is the negative zero, for which a dump prints it. No field may appear twice.
};

// The result has the fields in the order of the text, with explicit defaults and unpacked lists. That order shows in the value of an Any,
// on which the stored fingerprints of requests depend, so it must not change. `invalid` names the field.
base::Result<std::string> read_json_message(const google::protobuf::Descriptor& type, const JsonValue& json, JsonSource source);

}  // namespace node
