#include "apps/lib/runs/time_text.h"

#include "core/base/format.h"

namespace runs::inline lockstep_internal {

std::string minute_text(std::int64_t unix_seconds) {
  return base::format("{:%F %R} UTC", std::chrono::sys_seconds(std::chrono::seconds(unix_seconds)));
}

std::string rfc3339_text(std::chrono::system_clock::time_point time) {
  return base::format("{:%FT%T}Z", std::chrono::floor<std::chrono::seconds>(time));
}

}  // namespace runs
