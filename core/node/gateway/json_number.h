// core/node/gateway/json_number.h: parses integers in any JSON notation: 1000, 1000.0 and 1e3.
#pragma once

#include <charconv>
#include <optional>
#include <string>
#include <string_view>

namespace node::inline lockstep_internal {

// Returns the number without a decimal point or an exponent, or nullopt if it is not an integer or has more than 20 digits. Requires:
// `number` is a valid JSON number.
std::optional<std::string> whole_number(std::string_view number);

// It also returns nullopt if the number does not fit into `Int`.
template <typename Int>
std::optional<Int> integer_of(std::string_view number) {
  Int value{};
  const char* const end = number.data() + number.size();
  const std::from_chars_result read = std::from_chars(number.data(), end, value);
  if (read.ptr == end) return read.ec == std::errc() ? std::optional(value) : std::nullopt;
  const std::optional<std::string> whole = whole_number(number);
  return whole && *whole != number ? integer_of<Int>(*whole) : std::nullopt;
}

}  // namespace node
