// apps/lockstepd/renamed_flags.h: maps the `experimental-` flags of etcd 3.4 to 3.6 to their current names.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "apps/lockstepd/flags.h"

namespace lockstepd {

struct Successor {
  const Flag* flag;
  std::string_view gate;  // if set, the old flag is a boolean that became this feature gate

  std::string value_of(const std::string& earlier) const { return gate.empty() ? earlier : std::string(gate) + "=" + earlier; }
  // The new spelling, for messages.
  std::string to_text() const { return std::string(flag->name) + (gate.empty() ? "" : " " + std::string(gate) + "=…"); }
};

// Returns nullopt unless `earlier` is the old name of a renamed flag.
std::optional<Successor> successor_of(std::string_view earlier);

}  // namespace lockstepd
