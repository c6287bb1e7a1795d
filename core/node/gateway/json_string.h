// core/node/gateway/json_string.h: decodes the escapes of a JSON string (RFC 8259 §7).
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"

namespace node::inline lockstep_internal {

// `contents` is the text between the quotes. `invalid` names the first wrong escape.
base::Result<std::string> unescaped_json(std::string_view contents);

}  // namespace node
