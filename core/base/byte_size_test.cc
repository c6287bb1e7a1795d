#include "core/base/byte_size.h"

#include <doctest/doctest.h>

TEST_CASE("a size has a decimal or a binary unit, as in Kubernetes") {
  struct Case {
    std::string_view text;
    std::uint64_t bytes;
  };
  constexpr Case cases[] = {{"0", 0},
                            {"12B", 12},
                            {"1G", 1'000'000'000},
                            {"1gb", 1'000'000'000},
                            {"512MiB", 512U << 20U},
                            {" 512 Mi ", 512U << 20U},
                            {"1.5GiB", 3U << 29U},
                            {"0.001k", 1},
                            {"2Ti", std::uint64_t{2} << 40U},
                            {"9223372036854775807", INT64_MAX}};
  for (const Case& c : cases) {
    CAPTURE(std::string(c.text));
    CHECK(base::parse_byte_size(c.text).value_or(UINT64_MAX) == c.bytes);
  }
}

TEST_CASE("a malformed or too large size is rejected") {
  for (const char* text :
       {"", "G", "-1G", "+1G", "1X", "1GiBs", "1iB", "1,5G", "1.000", "1e9", "9223372036854775808", "8388608Ti", "99999999999999999999K"}) {
    CAPTURE(std::string(text));
    CHECK_FALSE(base::parse_byte_size(text).has_value());
  }
}
