#include "core/node/level.h"

#include "core/base/number.h"
#include "core/node/level_list.h"

namespace node::inline lockstep_internal {

Level newest_level() { return kNewestLevel; }

Level floor_level() { return kFloorLevel; }

std::optional<Level> parse_level(std::string_view text) {
  const std::uint32_t number = base::parse_number<std::uint32_t>(text).value_or(0);
  return number != 0 ? std::optional(Level{number}) : std::nullopt;
}

}  // namespace node
