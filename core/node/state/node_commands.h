// core/node/state/node_commands.h: applies the commands that every node has (command.h).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/api/header.pb.h"
#include "core/node/level.h"
#include "core/node/state/store.h"

namespace node::inline lockstep_internal {

// Call it within an entry. Appends the result to `answer` (answer.h), unless that is null. Returns false if `kind` is not a node's, if the
// message does not match it, or if it raises the level above `understood`.
bool apply_node_command(Store& store, std::uint8_t kind, std::string_view message, Level understood,
                        const etcdserverpb::ResponseHeader& header, std::string* answer);

// Whether members that support the level `understood` can apply this command.
bool is_applicable_node_command(std::uint8_t kind, std::string_view message, Level understood);

}  // namespace node
