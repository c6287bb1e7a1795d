#include "core/base/assert.h"

#include <cstdio>
#include <cstdlib>
#include <utility>

#include "core/base/failed_assertion.h"

namespace base::inline lockstep_internal {

namespace {
char last_words[512];  // written once, by a process that ends
void (*assertion_reporter)(std::string_view) = nullptr;
}  // namespace

std::string_view failed_assertion() noexcept { return last_words; }

void set_assertion_reporter(void (*reporter)(std::string_view text)) noexcept { assertion_reporter = reporter; }

void assert_failed(const char* condition, const char* file, int line) noexcept {
  std::snprintf(last_words, sizeof last_words, "%s:%d: ASSERT(%s)", file, line, condition);
  if (const auto reporter = std::exchange(assertion_reporter, nullptr)) {  // it may fail an assertion itself
    reporter(last_words);
  } else {
    std::fprintf(stderr, "%s:%d: ASSERT(%s)\n", file, line, condition);
    std::fflush(stderr);
  }
  std::abort();
}

}  // namespace base
