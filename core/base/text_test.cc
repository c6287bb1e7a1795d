#include "core/base/text.h"

#include <doctest/doctest.h>

namespace base {

TEST_CASE("text is escaped so that it may stand in JSON") {
  struct Case { std::string_view raw, shown; };
  constexpr Case cases[] = {
      {"plain", "plain"}, {"a\"b\\c", "a\\\"b\\\\c"}, {"\n", "\\u000a"}, {"\xff", "\\u00ff"}, {"", ""},
  };
  for (const Case& c : cases) CHECK_EQ(escaped(c.raw), c.shown);
}

TEST_CASE("hexadecimal is lower case without padding") {
  CHECK_EQ(hex(0), "0");
  CHECK_EQ(hex(0xABCu), "abc");
  CHECK_EQ(hex(UINT64_MAX), "ffffffffffffffff");
}

}  // namespace base

TEST_CASE("lower changes ASCII letters only") { CHECK_EQ(base::lower("Content-TYPE @[\xc3\x84"), "content-type @[\xc3\x84"); }

TEST_CASE("trimmed removes the given characters from both ends") {
  CHECK(base::trimmed("\t a b \r\n") == "a b");
  CHECK(base::trimmed(" \ta ", " ") == "\ta");
  CHECK(base::trimmed(" \n ").empty());
}
