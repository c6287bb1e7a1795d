// core/base/byte_size.h: parses sizes such as 1G and 512MiB, for flags.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/base/result.h"

namespace base::inline lockstep_internal {

// Parses a decimal number with an optional fraction and unit, in any letter case. As in Kubernetes, K, M, G and T are powers of 1000, and
// Ki, Mi, Gi and Ti are powers of 1024. A trailing B is optional. A fraction of a byte is dropped. The result is at most 2^63 - 1.
Result<std::uint64_t> parse_byte_size(std::string_view text);

}  // namespace base
