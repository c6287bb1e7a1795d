// core/node/gateway/json_syntax.h: validates JSON syntax (RFC 8259), with the error messages of Go's encoding/json.
#pragma once

#include <string_view>

#include "core/base/result.h"

namespace node::inline lockstep_internal {

// Past the blanks in front of it.
std::string_view without_blanks_before(std::string_view text);

// The value at the beginning of `json`, without what follows it. `invalid`: it is none.
base::Result<std::string_view> well_formed_json(std::string_view json);

}  // namespace node
