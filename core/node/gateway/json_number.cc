#include "core/node/gateway/json_number.h"

#include <algorithm>
#include <cstddef>

namespace node::inline lockstep_internal {

std::optional<std::string> whole_number(std::string_view number) {
  constexpr std::ptrdiff_t kDigitsMax = 20;  // 2^64 has this many digits
  const bool is_negative = number.starts_with('-');
  if (is_negative) number.remove_prefix(1);
  const std::size_t e = std::min(number.find_first_of("eE"), number.size());
  std::string_view exponent = number.substr(std::min(e + 1, number.size()));
  if (exponent.starts_with('+')) exponent.remove_prefix(1);
  number = number.substr(0, e);
  const std::size_t point = std::min(number.find('.'), number.size());
  std::string digits(number.substr(0, point));
  const std::string_view fraction = number.substr(std::min(point + 1, number.size()));
  digits += fraction;
  if (digits.find_first_not_of('0') == std::string::npos) return "0";

  int shift = 0;  // how far the decimal point moves to the right
  if (!exponent.empty() && std::from_chars(exponent.data(), exponent.data() + exponent.size(), shift).ec != std::errc())
    return std::nullopt;
  // Where the digits end that count, from the front.
  const std::ptrdiff_t end = static_cast<std::ptrdiff_t>(digits.size() - fraction.size()) + shift;
  const auto last = static_cast<std::ptrdiff_t>(digits.find_last_not_of('0'));
  const auto first = static_cast<std::ptrdiff_t>(digits.find_first_not_of('0'));
  if (last >= end || end - first > kDigitsMax) return std::nullopt;
  digits.resize(static_cast<std::size_t>(end), '0');
  return (is_negative ? "-" : "") + digits.substr(static_cast<std::size_t>(first));
}

}  // namespace node
