// core/node/gateway/standard_json_reader.h: reads a message from JSON by protobuf's mapping (https://protobuf.dev/programming-guides/json/).
//
// Protobuf's own parser is not used, because in 3.21 it drops or changes parts of a request without an error, and because its results differ
// between the releases that the members of one cluster may have. This reader stores what the text says, or refuses it.
//
// Released gateways also accept forms that the mapping lacks. Those that have only one meaning remain: a single value in place of a list, a
// well-known type as an object of its fields, a field that is repeated with the same text, and the spellings of json_tree.h,
// json_scalar.h and json_mask.h.
#pragma once

#include <cstdint>
#include <string>

#include <google/protobuf/descriptor.h>

#include "core/base/result.h"
#include "core/node/gateway/json_tree.h"

namespace node::inline lockstep_internal {

// The two differ only where releases have read them differently.
enum class JsonSource : std::uint8_t {
  request,    // `-0` is zero, a scalar field that appears twice has the later value, and a date is truncated to nanoseconds.
  edit_file,  // `-0` is the negative zero, for which a dump prints it. No field may have two values.
};

struct JsonMessage {
  // The fields are in the order of the text, with explicit defaults and unpacked lists, as protobuf 3.21 writes them. That shows in the value
  // of an Any, so it must not change: a retry at a member of another release would be another request.
  std::string bytes;
  int depth = 0;  // how deeply its messages nest
};

// `invalid` names the field.
base::Result<JsonMessage> read_json_message(const google::protobuf::Descriptor& type, const JsonValue& json, JsonSource source);

}  // namespace node
