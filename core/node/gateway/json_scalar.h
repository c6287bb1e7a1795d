// core/node/gateway/json_scalar.h: reads the JSON of a field that is no message, and writes it in protobuf's wire format.
//
// Each error is `invalid`, and says what was expected.
#pragma once

#include <string>
#include <string_view>

#include <google/protobuf/descriptor.h>

#include "core/base/result.h"
#include "core/node/gateway/json_tree.h"

namespace node::inline lockstep_internal {

// A parser would move an unknown number of such an enum to the unknown fields.
bool has_closed_enum(const google::protobuf::FieldDescriptor& field);

// Appends the field with its tag, also if it has the default value.
base::Status append_json_scalar(std::string& out, const google::protobuf::FieldDescriptor& field, const JsonValue& value);

// Likewise for a value that is given as the contents of a string, as the key of a map always is.
base::Status append_quoted_scalar(std::string& out, const google::protobuf::FieldDescriptor& field, std::string_view text);

}  // namespace node
