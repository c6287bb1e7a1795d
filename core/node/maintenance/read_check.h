// core/node/maintenance/read_check.h: checks that this member can read its own store.
#pragma once

#include <string>

#include "core/node/request/context.h"

namespace node::inline lockstep_internal {

// Returns the error's text, or an empty string on success.
std::string read_something(Context& context);

}  // namespace node
