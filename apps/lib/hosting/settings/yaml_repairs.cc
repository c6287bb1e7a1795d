#include "apps/lib/hosting/settings/yaml_repairs.h"

#include <cstddef>
#include <cstdint>

#include "core/base/number.h"
#include "core/base/text.h"

namespace hosting::inline lockstep_internal {
namespace {

constexpr std::size_t kEscapeBytes = 6;

// The value of the \uXXXX that begins `text`; 0 if there is none.
std::uint32_t escaped_unit(std::string_view text) {
  if (!text.starts_with("\\u") || text.size() < kEscapeBytes) return 0;
  return base::parse_number<std::uint32_t>(text.substr(2, kEscapeBytes - 2), 16).value_or(0);
}

}  // namespace

// Eight spaces do not line up with a usual indentation by spaces, so a mixture is an error rather than another meaning.
std::string with_spaces_for_tabs(std::string_view text) {
  std::string out;
  bool is_indentation = true;
  for (const char c : text) {
    if (c == '\t' && is_indentation) out.append(8, ' ');
    else out.push_back(c);
    is_indentation = c == '\n' || (is_indentation && (c == ' ' || c == '\t' || c == '-'));
  }
  return out;
}

std::string with_yaml_escapes(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const std::uint32_t high = escaped_unit(text);
    const std::uint32_t low = high >= 0xD800 && high <= 0xDBFF ? escaped_unit(text.substr(kEscapeBytes)) : 0;
    if (low >= 0xDC00 && low <= 0xDFFF) {
      const std::string digits = base::hex(0x10000 + ((high - 0xD800) << 10U) + (low - 0xDC00));
      out.append("\\U").append(8 - digits.size(), '0').append(digits);
      text.remove_prefix(2 * kEscapeBytes);
      continue;
    }
    if (text.starts_with("\\'")) text.remove_prefix(1);
    const std::size_t size = text.starts_with("\\\\") ? 2 : 1;
    out.append(text.substr(0, size));
    text.remove_prefix(size);
  }
  return out;
}

std::string with_spaces_after_colons(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if ((c == ',' || c == '}') && out.ends_with(':')) out.push_back(' ');
    out.push_back(c);
  }
  return out;
}

}  // namespace hosting
