#include "apps/lib/hosting/settings/values.h"

#include <algorithm>
#include <limits>
#include <string>

#include "core/base/byte_size.h"
#include "core/base/number.h"
#include "core/base/text.h"

namespace hosting::inline lockstep_internal {
namespace {

bool is_digit(char c) { return c >= '0' && c <= '9'; }

char lower_case(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

// Takes what says the base of a number from the front of `text`.
unsigned take_base(std::string_view& text) {
  if (text.size() < 2 || text[0] != '0') return 10;
  const char letter = lower_case(text[1]);
  const unsigned base = letter == 'x' ? 16 : letter == 'o' ? 8 : letter == 'b' ? 2 : 0;
  if (base == 0 || text.size() == 2) {
    text.remove_prefix(1);
    return 8;
  }
  text.remove_prefix(2);
  return base;
}

// 36 and more: not a digit of any base.
unsigned digit_of(char c) {
  if (is_digit(c)) return static_cast<unsigned>(c - '0');
  const char letter = lower_case(c);
  return letter >= 'a' && letter <= 'z' ? static_cast<unsigned>(letter - 'a') + 10 : 36;
}

// Takes the digits at the front of `text`.
std::string_view take_digits(std::string_view& text) {
  std::size_t count = 0;
  while (count < text.size() && is_digit(text[count])) ++count;
  const std::string_view digits = text.substr(0, count);
  text.remove_prefix(count);
  return digits;
}

// Takes a unit from the front of `text`; in nanoseconds. 0: there is none.
std::uint64_t take_unit(std::string_view& text) {
  struct Unit {
    std::string_view name;
    std::uint64_t nanoseconds;
  };
  constexpr std::uint64_t kSecond = 1'000'000'000;
  constexpr Unit kUnits[] = {{"ns", 1}, {"us", 1'000}, {"\u00b5s", 1'000}, {"\u03bcs", 1'000}, {"ms", 1'000'000},
                             {"s", kSecond}, {"m", 60 * kSecond}, {"h", 3600 * kSecond}};
  std::size_t length = 0;
  while (length < text.size() && !is_digit(text[length]) && text[length] != '.') ++length;
  for (const Unit& unit : kUnits) {
    if (unit.name == text.substr(0, length)) {
      text.remove_prefix(length);
      return unit.nanoseconds;
    }
  }
  return 0;
}

}  // namespace

std::optional<bool> parse_boolean(std::string_view text) {
  for (const std::string_view yes : {"1", "t", "T", "true", "TRUE", "True"}) {
    if (text == yes) return true;
  }
  for (const std::string_view no : {"0", "f", "F", "false", "FALSE", "False"}) {
    if (text == no) return false;
  }
  return std::nullopt;
}

std::optional<std::uint64_t> parse_count(std::string_view text) {
  const std::size_t size = text.size();
  const std::uint64_t base = take_base(text);
  bool is_behind_digit = text.size() < size;  // a `_` stands between two digits, or between the base and a digit
  std::uint64_t value = 0;
  for (const char c : text) {
    if (c == '_' && is_behind_digit) {
      is_behind_digit = false;
      continue;
    }
    const std::uint64_t digit = digit_of(c);
    if (digit >= base || value > (std::numeric_limits<std::uint64_t>::max() - digit) / base) return std::nullopt;
    value = value * base + digit;
    is_behind_digit = true;
  }
  if (!is_behind_digit) return std::nullopt;
  return value;
}

std::optional<std::int64_t> parse_number(std::string_view text) {
  constexpr auto kMax = static_cast<std::uint64_t>(std::numeric_limits<std::int64_t>::max());
  const bool is_negative = text.starts_with('-');
  if (is_negative || text.starts_with('+')) text.remove_prefix(1);
  const std::optional<std::uint64_t> size = parse_count(text);
  if (!size || *size > kMax + (is_negative ? 1 : 0)) return std::nullopt;
  return static_cast<std::int64_t>(is_negative ? 0 - *size : *size);
}

std::optional<std::uint64_t> parse_size(std::string_view text) {
  // Digits alone are always a count. Otherwise 09 would be decimal although 010 is octal.
  const std::optional<std::uint64_t> count = parse_count(text);
  if (count || std::all_of(text.begin(), text.end(), is_digit)) return count;
  const base::Result<std::uint64_t> bytes = base::parse_byte_size(text);
  return bytes ? std::optional(*bytes) : std::nullopt;
}

std::optional<base::Duration> parse_duration(std::string_view text) {
  using Wide = std::uint64_t;
  constexpr Wide kMax = static_cast<Wide>(std::numeric_limits<std::int64_t>::max());
  const bool is_negative = text.starts_with('-');
  if (is_negative || text.starts_with('+')) text.remove_prefix(1);
  if (text == "0") return base::Duration(0);
  if (text.empty()) return std::nullopt;

  Wide total = 0;
  while (!text.empty()) {
    const std::string_view whole = take_digits(text);
    std::string_view fraction;
    if (text.starts_with('.')) {
      text.remove_prefix(1);
      fraction = take_digits(text);
    }
    if (whole.empty() && fraction.empty()) return std::nullopt;
    const Wide unit = take_unit(text);
    if (unit == 0) return std::nullopt;

    const std::optional<Wide> count = whole.empty() ? Wide{0} : base::parse_number<std::uint64_t>(whole);
    if (!count || *count > kMax / unit) return std::nullopt;
    Wide part = *count * unit;
    Wide place = unit;
    for (const char digit : fraction) {  // digits below a nanosecond count nothing, as in Go
      place /= 10;
      part += static_cast<Wide>(digit - '0') * place;
    }
    if (part > kMax - total) return std::nullopt;
    total += part;
  }
  const auto nanoseconds = static_cast<std::int64_t>(total);
  return base::Duration(is_negative ? -nanoseconds : nanoseconds);
}

std::optional<io::Level> parse_level(std::string_view text) {
  const std::string name = base::lower(text);
  if (name == "debug") return io::Level::debug;
  if (name == "info" || name.empty()) return io::Level::info;
  if (name == "warn" || name == "warning") return io::Level::warn;
  if (name == "error") return io::Level::error;
  if (name == "dpanic" || name == "panic" || name == "fatal") return io::Level::fatal;
  return std::nullopt;
}

}  // namespace hosting
