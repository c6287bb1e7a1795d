#include "apps/lib/hosting/replay/child_text.h"
#include "core/base/format.h"

#include <doctest/doctest.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>

namespace hosting {

TEST_CASE("a child returns its whole result, or its last output if it dies") {
  std::string large(300'000, 'x');
  CHECK_EQ(text_from_child([&] { return large; }).value(), large);
  const base::Result<std::string> dead = text_from_child([]() -> std::string {
    std::signal(SIGABRT, SIG_DFL);  // otherwise doctest's handler reports a failed test
    base::println(stderr, "store.cc:17: ASSERT(is_whole)");
    std::abort();
  });
  REQUIRE_FALSE(dead);
  CHECK_NE(dead.error().detail.find("store.cc:17: ASSERT(is_whole)"), std::string::npos);
}

TEST_CASE("a closed pipe is not blamed on the code in the child") {
  const base::Result<std::string> dead = text_from_child([] {
    std::signal(SIGPIPE, SIG_DFL);
    return std::to_string(std::raise(SIGPIPE));
  });
  REQUIRE_FALSE(dead);
  CHECK_EQ(dead.error().detail, "the reader of the output has closed its pipe");
}

}  // namespace hosting
