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

TEST_CASE("bytes survive their hexadecimal form, and other text is refused") {
  CHECK_EQ(base::to_hex(std::string_view("\0\xff" "A", 3)), "00ff41");
  CHECK(base::from_hex("00Ff41") == std::string("\0\xff" "A", 3));
  CHECK(base::from_hex("") == "");
  for (const std::string_view text : {"0", "0g", "-1", "+1", " 1", "0x"}) CHECK_FALSE(base::from_hex(text));
}

TEST_CASE("split keeps empty parts, and joined restores the text") {
  using Parts = std::vector<std::string_view>;
  CHECK(base::split(",a,,b,", ',') == Parts{"", "a", "", "b", ""});
  CHECK(base::split("", ',').empty());
  CHECK(base::split_nonempty(",a,,b,", ',') == Parts{"a", "b"});
  CHECK_EQ(base::joined(std::vector<std::string>{"", "a", "", "b", ""}, ","), ",a,,b,");
  CHECK_EQ(base::joined({}), "");
}
