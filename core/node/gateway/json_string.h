// core/node/gateway/json_string.h: encodes and decodes the escapes of a JSON string (RFC 8259 §7).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace node::inline lockstep_internal {

enum class JsonEscapes : std::uint8_t {
  required,
  also_markup,  // `<`, `>`, and the other control characters and line separators, so that the text is safe inside a script
};

// Appends `text` without quotes. Returns false if it has replaced an invalid byte with U+FFFD.
bool append_json_characters(std::string& out, std::string_view text, JsonEscapes escapes);
// Appends `text` in quotes.
void append_json_text(std::string& out, std::string_view text);

// `contents` is the text between the quotes. `invalid` names the first wrong escape.
base::Result<std::string> unescaped_json(std::string_view contents);

}  // namespace node
