// core/node/gateway/json_values.h: the JSON of single values. The JSON writer uses these.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/node/gateway/json_types.h"

namespace node::inline lockstep_internal {

// `bits` are a varint, or a number of fixed width.
void append_scalar_json(std::string& out, const JsonField& field, std::uint64_t bits);

// Appends a Timestamp, a Duration or a FieldMask. Returns an empty string, or a reason such as " is not UTF-8". Requires: `bytes` are
// well-formed.
std::string append_text_form_json(std::string& out, JsonType::Form form, std::string_view bytes);

}  // namespace node
