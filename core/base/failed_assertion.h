// core/base/failed_assertion.h: gives a SIGABRT handler access to the assertion that is ending the process.
#pragma once

#include <string_view>

namespace base::inline lockstep_internal {

// Returns `file:line: ASSERT(condition)`, or an empty string if no assertion has failed.
std::string_view failed_assertion() noexcept;

// `reporter` receives that text instead of stderr, before the process aborts. Null restores the default.
void set_assertion_reporter(void (*reporter)(std::string_view text)) noexcept;

}  // namespace base
