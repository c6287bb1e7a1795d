// sim/etcd/text/command_text.h: describes a committed command in one line, for reports.
#pragma once

#include <string>
#include <vector>

#include "core/etcd/command.h"

namespace sim::etcd::inline lockstep_internal {

// `keys` are the keys that the command changed. Returns an empty string if the command cannot be parsed.
std::string command_words(const ::etcd::CommandView& command, const std::vector<std::string>& keys);

}  // namespace sim::etcd
