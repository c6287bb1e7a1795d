// core/node/gateway/json_number.h: parses integers in any JSON notation: 1000, 1000.0 and 1e3.
#pragma once

#include <charconv>
#include <optional>
#include <string>
#include <string_view>

namespace node::inline lockstep_internal {

// Without point and exponent; nullopt: it is not whole, or has more than 20 digits. Requires: a number of JSON.
std::optional<std::string> whole_number(std::string_view number);

// nullopt also for one that has no room.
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
