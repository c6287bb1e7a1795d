#include "core/base/number.h"

#include <doctest/doctest.h>

#include <cstdint>

namespace base {

TEST_CASE("a parsed number is the whole text, and fits its type") {
  CHECK(parse_number<std::uint8_t>("255") == 255);
  CHECK(parse_number<int>("-7") == -7);
  CHECK(parse_number<unsigned>("fF", 16) == 255U);
  CHECK(parse_number<double>("1.5e3") == 1500.0);
  for (const std::string_view text : {"", "256", "-1", "+1", " 1", "1 ", "0x1", "1.0"}) {
    CAPTURE(text);
    CHECK_FALSE(parse_number<std::uint8_t>(text));
  }
}

TEST_CASE("taking a number leaves the rest, or all of the text after a failure") {
  std::string_view text = "12.300";
  CHECK(leading_number<int>(text) == 12);
  CHECK(take_number<std::uint8_t>(text) == 12);
  CHECK(text == ".300");
  text.remove_prefix(1);
  CHECK_FALSE(take_number<std::uint8_t>(text));
  CHECK(text == "300");
}

}  // namespace base
