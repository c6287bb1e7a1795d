#include "core/base/assert.h"

#include <cstdio>
#include <cstdlib>

#include "core/base/failed_assertion.h"

namespace base {

namespace {
char last_words[512];  // written once, by a process that ends
}  // namespace

std::string_view failed_assertion() noexcept { return last_words; }

void assert_failed(const char* condition, const char* file, int line) noexcept {
  std::snprintf(last_words, sizeof last_words, "%s:%d: ASSERT(%s)", file, line, condition);
  std::fprintf(stderr, "%s:%d: ASSERT(%s)\n", file, line, condition);
  std::fflush(stderr);
  std::abort();
}

}  // namespace base
