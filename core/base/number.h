// core/base/number.h: numbers from text.
//
// The syntax is that of std::from_chars: no white space, no `+` and no `0x`, and a `-` only if the type is signed. A floating-point number
// may also be `inf` or `nan`.
#pragma once

#include <charconv>
#include <concepts>
#include <cstddef>
#include <optional>
#include <string_view>

namespace base::inline lockstep_internal {

// Removes the number with which `text` begins, and returns it. Returns nullopt and leaves `text` unchanged if there is none, or if the
// type cannot hold it. Only integers have a `radix`.
template <typename Number>
std::optional<Number> take_number(std::string_view& text, [[maybe_unused]] int radix = 10) {
  Number number{};
  std::from_chars_result result{};
  if constexpr (std::integral<Number>) result = std::from_chars(text.data(), text.data() + text.size(), number, radix);
  else result = std::from_chars(text.data(), text.data() + text.size(), number);
  if (result.ec != std::errc()) return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(result.ptr - text.data()));
  return number;
}

// The number with which `text` begins, whatever follows it.
template <typename Number>
std::optional<Number> leading_number(std::string_view text, int radix = 10) {
  return take_number<Number>(text, radix);
}

// Returns nullopt unless all of `text` is a number that the type can hold.
template <typename Number>
std::optional<Number> parse_number(std::string_view text, int radix = 10) {
  const std::optional<Number> number = take_number<Number>(text, radix);
  return text.empty() ? number : std::nullopt;
}

}  // namespace base
