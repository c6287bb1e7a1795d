// core/base/text.h: small text forms, shared by logs, traces and failures.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace base::inline lockstep_internal {

// Lower-case hexadecimal without padding or prefix: 255 is `ff`.
std::string hex(std::uint64_t value);

// Two lower-case hexadecimal digits for each byte.
std::string to_hex(std::string_view bytes);
// The reverse, for digits of either case. Returns nullopt for any other character, and for an odd number of digits.
std::optional<std::string> from_hex(std::string_view text);

// The bytes of `text` as they may stand between double quotes in C or JSON: printable ASCII as it is,
// `"` and `\` escaped, everything else as \u00XX. Never longer than six times the input.
std::string escaped(std::string_view text);

// `text` with its ASCII letters in lower case.
std::string lower(std::string_view text);

// `text` without leading and trailing `characters`; by default, ASCII white space.
std::string_view trimmed(std::string_view text, std::string_view characters = " \t\n\v\f\r");

std::string joined(std::span<const std::string> texts, std::string_view separator = ", ");

// The parts of `text` between its separators, including the empty ones. An empty text has no part.
std::vector<std::string_view> split(std::string_view text, char separator);
// The same without the empty parts.
std::vector<std::string_view> split_nonempty(std::string_view text, char separator);

}  // namespace base
