// core/node/gateway/standard_json.h: converts messages to and from JSON with protobuf's mapping, for a service's gateway, `edit` and `dump`.
//
// No part of a text is dropped or changed, and what has been read can be written again. Both directions have the limits of
// core/api/nesting.h. Each error is Code::invalid, and names the field. Each `type` must be of generated code.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <google/protobuf/descriptor.h>

#include "core/base/result.h"
#include "core/node/gateway/json_tree.h"
#include "core/node/gateway/json_types.h"
#include "core/node/gateway/standard_json_reader.h"

namespace node::inline lockstep_internal {

inline constexpr std::size_t kStandardJsonOnLoopBytes = 4U << 10U;  // a worker reads larger requests

// Returns the serialized message. A well-known type may be a string, a number or a list.
base::Result<std::string> from_standard_json(const google::protobuf::Descriptor& type, const JsonValue& json, JsonSource source);

// Likewise for the body of a request, which may begin with a byte order mark. A blank body is the empty message.
base::Result<std::string> from_standard_json(const google::protobuf::Descriptor& type, std::string_view body);

// Fields with default values are written too, unless they have presence and are unset. The text ends with a newline.
base::Result<std::string> to_standard_json(const google::protobuf::Descriptor& type, std::string_view message);

// Likewise for many messages, and without the newline. After an error the end of `out` is of no use.
enum class RequiredFields : bool { checked, unchecked };
base::Status append_standard_json(std::string& out, JsonTypes& types, const google::protobuf::Descriptor& type, std::string_view message,
                                  RequiredFields required = RequiredFields::checked);

}  // namespace node
