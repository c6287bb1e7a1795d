// core/base/text.h: small text forms, shared by logs, traces and failures.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace base::inline lockstep_internal {

// Lower-case hexadecimal without padding or prefix: 255 is `ff`.
std::string hex(std::uint64_t value);

// The bytes of `text` as they may stand between double quotes in C or JSON: printable ASCII as it is,
// `"` and `\` escaped, everything else as \u00XX. Never longer than six times the input.
std::string escaped(std::string_view text);

// `text` with its ASCII letters in lower case.
std::string lower(std::string_view text);

// `text` without leading and trailing `characters`; by default, ASCII white space.
std::string_view trimmed(std::string_view text, std::string_view characters = " \t\n\v\f\r");

}  // namespace base
