// core/node/gateway/standard_json.h: converts messages to and from JSON with protobuf's own mapping, which covers every type of field.
//
// Both directions have the limits of core/api/nesting.h. Each error is Code::invalid, and has a text for the client.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <google/protobuf/descriptor.h>

#include "core/base/result.h"

namespace node::inline lockstep_internal {

inline constexpr std::size_t kStandardJsonOnLoopBytes = 4U << 10U;  // a worker converts larger messages

// Returns the serialized message. `json` must be one value, which for a well-known type may be a string, a number or a list. Blank text is
// the empty message. Requires: `type` is of generated code.
base::Result<std::string> from_standard_json(const google::protobuf::Descriptor& type, std::string_view json);

// Fields with default values are written too, unless they have presence and are unset. Requires: `type` is of generated code.
base::Result<std::string> to_standard_json(const google::protobuf::Descriptor& type, std::string_view message);

}  // namespace node
