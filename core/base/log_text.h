// core/base/log_text.h: text forms of the values in log lines.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/time.h"

namespace base::inline lockstep_internal {

// Like escaped() in text.h, but valid UTF-8 is kept. Each invalid byte becomes `replacement`, or \u00XX if that is empty.
std::string escaped_utf8(std::string_view text, std::string_view replacement = {});

// `text` if it has at most `bytes_max` bytes; otherwise as many whole characters as fit, followed by an ellipsis.
std::string shortened(std::string_view text, std::size_t bytes_max);

// Formats a duration as Go does: `4.457ms`, `1m30.5s`. Microseconds are `us`.
std::string duration_text(Duration duration);

// Formats a size in decimal units, with one decimal below 10: `512 B`, `1.2 MB`, `20 kB`.
std::string size_text(std::uint64_t bytes);

}  // namespace base
