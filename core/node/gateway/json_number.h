// core/node/gateway/json_number.h: parses numbers in any JSON notation: 1000, 1000.0 and 1e3.
#pragma once

#include <bit>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/number.h"

namespace node::inline lockstep_internal {

// Returns the number without a decimal point or an exponent, or nullopt if it is not an integer or has more than 20 digits. Requires:
// `number` is a valid JSON number.
std::optional<std::string> whole_number(std::string_view number);

// It also returns nullopt if the number does not fit into `Int`.
template <typename Int>
std::optional<Int> integer_of(std::string_view number) {
  if (number.empty()) return std::nullopt;
  if (const std::optional<Int> value = base::parse_number<Int>(number)) return value;
  const std::optional<std::string> whole = whole_number(number);
  return whole ? base::parse_number<Int>(*whole) : std::nullopt;
}

// Whether the text is a decimal number. Unlike in JSON it may have a plus sign, leading zeros, and digits on only one side of its point.
bool is_decimal_number(std::string_view text);

// Reads any text. Other parsers read a fraction or an exponent through a double, so such a number must be one that a double has exactly.
template <typename Int>
std::optional<Int> exact_integer_of(std::string_view text) {
  if (!is_decimal_number(text)) return std::nullopt;
  const std::optional<Int> number = integer_of<Int>(text.substr(text.starts_with('+') ? 1 : 0));
  if (!number || *number == 0 || text.find_first_of(".eE") == std::string_view::npos) return number;
  const auto bits = static_cast<std::uint64_t>(*number);
  const std::uint64_t magnitude = *number > 0 ? bits : -bits;
  return (magnitude >> std::countr_zero(magnitude)) >> std::numeric_limits<double>::digits == 0 ? number : std::nullopt;
}

// Returns the nearest double, or nullopt if the text is no number or that is infinite.
std::optional<double> real_of(std::string_view text);

}  // namespace node
