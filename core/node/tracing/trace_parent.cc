#include "core/node/tracing/trace_parent.h"

#include <algorithm>

#include "core/base/text.h"

namespace node::inline lockstep_internal {

namespace {

// Takes `size` lower-case hex digits, up to the next dash or the end. Returns an empty string for anything else.
std::string take_hex(std::string_view& text, std::size_t size) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  const std::string_view part = text.substr(0, std::min(text.find('-'), text.size()));
  text.remove_prefix(std::min(part.size() + 1, text.size()));
  if (part.size() != size || part.find_first_not_of(kDigits) != std::string_view::npos) return {};
  return base::from_hex(part).value_or(std::string());
}

bool is_zero(std::string_view bytes) { return bytes.find_first_not_of('\0') == std::string_view::npos; }

}  // namespace

std::optional<TraceParent> parse_trace_parent(std::string_view text) {
  constexpr std::uint8_t kNoVersion = 0xff;
  constexpr std::uint8_t kFlagsMax = 3;  // the highest flags that version 0 defines
  const std::string version = take_hex(text, 2);
  TraceParent parent{take_hex(text, 32), take_hex(text, 16)};
  const std::string flags = take_hex(text, 2);
  if (version.empty() || flags.empty() || is_zero(parent.trace_id) || is_zero(parent.span_id)) return std::nullopt;
  parent.flags = static_cast<std::uint8_t>(flags.front());
  const auto number = static_cast<std::uint8_t>(version.front());
  if (number == kNoVersion || (number == 0 && (!text.empty() || parent.flags > kFlagsMax))) return std::nullopt;
  return parent;
}

}  // namespace node
