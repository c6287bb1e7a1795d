// apps/lib/runs/time_text.h: dates in reports. The formatters of <chrono> are slow to compile, so only one unit uses them.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace runs::inline lockstep_internal {

// `2026-12-21 02:57 UTC`
std::string minute_text(std::int64_t unix_seconds);
// `2026-12-21T02:57:48Z`
std::string rfc3339_text(std::chrono::system_clock::time_point time);

}  // namespace runs
