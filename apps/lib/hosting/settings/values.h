// apps/lib/hosting/settings/values.h: the values of flags, spelled as Go spells them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "io/observer.h"

namespace hosting::inline lockstep_internal {

// Each: nothing when the text is not of that kind, or too large for it.
std::optional<bool> parse_boolean(std::string_view text);  // Go's strconv.ParseBool
// Go's strconv.ParseUint and ParseInt with base 0: 16, 0x10, 0o20, 020 and 0b1_0000 are the same number.
std::optional<std::uint64_t> parse_count(std::string_view text);
std::optional<std::int64_t> parse_number(std::string_view text);
// A number of bytes: what parse_count() accepts, or a decimal number with a unit, such as 1G or 512MiB (core/base/byte_size.h).
std::optional<std::uint64_t> parse_size(std::string_view text);
// Go's time.ParseDuration: a sign, then numbers with units ns, us, ms, s, m, h, such as 1h30m or 1.5s; or 0.
std::optional<base::Duration> parse_duration(std::string_view text);

// zap's level names in any letter case, and the empty one, which is `info`.
std::optional<io::Level> parse_level(std::string_view text);

}  // namespace hosting
