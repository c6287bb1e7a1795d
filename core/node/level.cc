#include "core/node/level.h"

#include <charconv>
#include <system_error>

#include "core/node/level_list.h"

namespace node::inline lockstep_internal {

Level newest_level() { return kNewestLevel; }

std::optional<Level> parse_level(std::string_view text) {
  std::uint32_t number = 0;
  const char* const end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, number);
  if (parsed.ec != std::errc() || parsed.ptr != end || number == 0) return std::nullopt;
  return Level{number};
}

}  // namespace node
