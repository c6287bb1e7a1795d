// core/base/failed_assertion.h: the assertion that ends this process, for a handler of SIGABRT.
#pragma once

#include <string_view>

namespace base {

// `file:line: ASSERT(condition)`; empty: none has failed.
std::string_view failed_assertion() noexcept;

// `reporter` receives that text instead of stderr, before the process aborts. Null restores the default.
void set_assertion_reporter(void (*reporter)(std::string_view text)) noexcept;

}  // namespace base
