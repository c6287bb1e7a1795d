// Certificate and key files in the forms that editors save them.
#include "core/base/pem_text.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

namespace base {

using namespace std::string_view_literals;

TEST_CASE("UTF-16 files are read in both byte orders") {
  CHECK_EQ(pem_lines("\xFF\xFEx\0\r\0\n\0y\0"sv).value(), "x\ny\n");
  CHECK_EQ(pem_lines("\xFE\xFF\0x\0\n\0y"sv).value(), "x\ny\n");
}

TEST_CASE("a file that is truncated inside a character is refused") {
  const Result<std::string> lines = pem_lines("\xFF\xFEx\0y"sv);
  REQUIRE_FALSE(lines.has_value());
  CHECK(lines.error().detail.starts_with("begins as UTF-16, but is truncated"));
}

}  // namespace base
