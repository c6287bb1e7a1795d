#include "core/node/gateway/json_number.h"

#include <algorithm>
#include <cmath>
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

  const std::optional<int> shift = exponent.empty() ? 0 : base::leading_number<int>(exponent);  // how far the point moves to the right
  if (!shift) return std::nullopt;
  // Where the digits end that count, from the front.
  const std::ptrdiff_t end = static_cast<std::ptrdiff_t>(digits.size() - fraction.size()) + *shift;
  const auto last = static_cast<std::ptrdiff_t>(digits.find_last_not_of('0'));
  const auto first = static_cast<std::ptrdiff_t>(digits.find_first_not_of('0'));
  if (last >= end || end - first > kDigitsMax) return std::nullopt;
  digits.resize(static_cast<std::size_t>(end), '0');
  return (is_negative ? "-" : "") + digits.substr(static_cast<std::size_t>(first));
}

bool is_decimal_number(std::string_view text) {
  const auto take_one_of = [&text](std::string_view characters) {
    const bool is_next = !text.empty() && characters.find(text.front()) != std::string_view::npos;
    if (is_next) text.remove_prefix(1);
    return is_next;
  };
  const auto take_digits = [&text] {
    const std::size_t count = std::min(text.find_first_not_of("0123456789"), text.size());
    text.remove_prefix(count);
    return count;
  };
  take_one_of("+-");
  std::size_t digit_count = take_digits();
  if (take_one_of(".")) digit_count += take_digits();
  if (take_one_of("eE")) {
    take_one_of("+-");
    if (take_digits() == 0) return false;
  }
  return digit_count > 0 && text.empty();
}

std::optional<double> real_of(std::string_view text) {
  if (!is_decimal_number(text)) return std::nullopt;
  if (text.starts_with('+')) text.remove_prefix(1);
  if (const std::optional<double> number = base::parse_number<double>(text)) return number;

  // The number is too large or too near to zero for a double, and the wider type says which.
  const std::optional<long double> wide = base::parse_number<long double>(text);
  return wide && std::abs(*wide) < 1 ? std::optional(static_cast<double>(*wide)) : std::nullopt;
}

}  // namespace node
