#include "core/base/byte_size.h"

#include <algorithm>
#include <optional>
#include <string>

#include "core/base/number.h"
#include "core/base/text.h"

namespace base::inline lockstep_internal {

namespace {

// `unit` is in lower case.
std::optional<std::uint64_t> bytes_per_unit(std::string_view unit) {
  if (unit.ends_with('b')) unit.remove_suffix(1);
  if (unit.empty()) return 1;
  const std::size_t power = std::string_view("kmgt").find(unit.front());
  if (power == std::string_view::npos || (unit.size() > 1 && unit.substr(1) != "i")) return std::nullopt;
  std::uint64_t bytes = 1;
  for (std::size_t i = 0; i <= power; ++i) bytes *= unit.size() > 1 ? 1024U : 1000U;
  return bytes;
}

}  // namespace

Result<std::uint64_t> parse_byte_size(std::string_view text) {
  constexpr std::string_view kDecimalDigits = "0123456789";
  std::string_view rest = trimmed(text);
  const std::string_view digits = rest.substr(0, rest.find_first_not_of(kDecimalDigits));
  rest.remove_prefix(digits.size());
  std::string_view fraction;
  if (rest.starts_with('.')) {
    rest.remove_prefix(1);
    fraction = rest.substr(0, rest.find_first_not_of(kDecimalDigits));
    rest.remove_prefix(fraction.size());
  }
  const std::optional<std::uint64_t> unit = bytes_per_unit(lower(trimmed(rest)));
  // A fraction without a unit is more likely a thousands separator than a part of a byte.
  if (digits.empty() || !unit || (*unit == 1 && !fraction.empty())) {
    return fail(Code::invalid, "expected a size such as 1048576, 1G or 512MiB");
  }
  std::uint64_t part = 0;
  std::for_each(fraction.rbegin(), fraction.rend(), [&](char digit) { part = (part + static_cast<unsigned>(digit - '0') * *unit) / 10; });
  const std::optional<std::uint64_t> whole = parse_number<std::uint64_t>(digits);
  if (!whole || *whole > (INT64_MAX - part) / *unit) return fail(Code::invalid, "the size is too large");
  return *whole * *unit + part;
}

}  // namespace base
