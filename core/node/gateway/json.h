// core/node/gateway/json.h: converts messages to and from JSON, as etcd's gateway does (behaviour reference §10.3).
#pragma once

#include <string>
#include <string_view>

#include <google/protobuf/descriptor.h>

#include "core/base/result.h"

namespace node::inline lockstep_internal {

// The first value in `text`, from its first byte that is no blank to its last; empty: there is none. It need not be well-formed.
std::string_view first_json(std::string_view text);

// A message of this type, serialized, from one value of JSON; from nothing the empty one. `invalid` has the gateway's words.
base::Result<std::string> from_json(const google::protobuf::Descriptor& type, std::string_view json);

// All at once, without blanks. json_writer.h says what `message` must be like.
std::string to_json(const google::protobuf::Descriptor& type, std::string_view message);

// Returns a text such as `{"code":5,"message":"…"}`.
std::string error_as_json(int code, std::string_view message);

}  // namespace node
