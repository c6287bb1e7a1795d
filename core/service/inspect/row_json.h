// core/service/inspect/row_json.h: keys and values as JSON (docs/operating/looking-inside.md).
//
// The forms are those of protobuf's JSON mapping where it has one, so integers of 64 bits are strings. No bytes make it fail.
#pragma once

#include <string>
#include <string_view>

#include "core/node/gateway/json_types.h"
#include "lockstep/shape.h"

namespace service::inline lockstep_internal {

// Appends a string, or `{"base64":"…"}` if the bytes are not UTF-8.
void append_string_json(std::string& out, std::string_view bytes);

// Appends `,"NAME":JSON`, or nothing for a shape without bytes. If the bytes do not fit the shape or have no JSON form, it appends
// `,"raw_NAME":"BASE64"` and returns false.
bool append_json_member(std::string& out, std::string_view name, const lockstep::detail::Shape& shape, std::string_view bytes);
// The same for many rows.
bool append_json_member(std::string& out, std::string_view name, const lockstep::detail::Shape& shape, std::string_view bytes,
                        node::JsonTypes& types);

// Names the field that keeps the message in the bytes from being written as JSON. Returns an empty string if there is none.
std::string why_not_json(const lockstep::detail::Shape& shape, std::string_view bytes);

}  // namespace service
