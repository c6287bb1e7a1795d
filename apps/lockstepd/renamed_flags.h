// apps/lockstepd/renamed_flags.h: maps the renamed flags of etcd 3.4 to 3.6, most of which were `experimental-`, to their current names.
#pragma once

#include <optional>
#include <string_view>

#include "apps/lib/hosting/settings/flags.h"
#include "apps/lockstepd/program.h"

namespace lockstepd {

// Returns nullopt unless `earlier` is the old name of a renamed flag.
std::optional<Successor> find_successor(std::string_view earlier);

}  // namespace lockstepd
