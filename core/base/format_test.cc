#include "core/base/format.h"

#include <doctest/doctest.h>

#include <array>

namespace base {

TEST_CASE("format has the patterns of std::format") {
  CHECK_EQ(base::format("{:>4} {:04x} {:.1f} {}", "ab", 255, 0.26, std::string("{}")), "  ab 00ff 0.3 {}");
}

TEST_CASE("a failed print does not throw, and the stream remembers it") {
  std::array<char, 8> buffer{};
  std::FILE* const stream = ::fmemopen(buffer.data(), buffer.size(), "w");
  REQUIRE(stream != nullptr);
  std::setvbuf(stream, nullptr, _IONBF, 0);
  base::println(stream, "{}", 12);
  CHECK_EQ(std::string(buffer.data()), "12\n");
  CHECK_EQ(std::ferror(stream), 0);
  base::print(stream, "{}", "more than the stream can hold");
  CHECK_NE(std::ferror(stream), 0);
  std::fclose(stream);
}

}  // namespace base
