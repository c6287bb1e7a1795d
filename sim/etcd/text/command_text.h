// sim/etcd/text/command_text.h: what a committed command does, in words, for whoever looks at a run.
#pragma once

#include <string>
#include <vector>

#include "core/etcd/command.h"

namespace sim::etcd {

// `keys` are those that it changed. Empty: it cannot be read.
std::string command_words(const ::etcd::CommandView& command, const std::vector<std::string>& keys);

}  // namespace sim::etcd
