#include "apps/lockstep/client/value_output.h"

#include <doctest/doctest.h>

#include <cstdint>
#include <string_view>

TEST_SUITE("value output") {
  // They use go-humanize, which rounds to tenths first.
  TEST_CASE("sizes are rounded as etcd's tools round them") {
    struct Case {
      std::uint64_t bytes;
      std::string_view text;
    };
    constexpr Case cases[] = {{0, "0 B"},           {999, "999 B"},        {1000, "1.0 kB"},         {1049, "1.0 kB"},  {1050, "1.1 kB"},
                              {9949, "9.9 kB"},     {9950, "10 kB"},       {20'480, "20 kB"},        {21'500, "22 kB"}, {102'400, "102 kB"},
                              {999'999, "1000 kB"}, {2'100'000, "2.1 MB"}, {3'000'000'000, "3.0 GB"}};
    for (const Case& one : cases) {
      CAPTURE(one.bytes);
      CHECK(lockstep::as_size(one.bytes) == one.text);
    }
  }

  TEST_CASE("a column is as wide as the longer of its title and its value") {
    const std::string table = *lockstep::write_values("table", {{"", "", "HASH", "", "3842061107"}, {"", "", "REVISION", "", "5"}});
    CHECK(table ==
          "┌────────────┬──────────┐\n"
          "│    HASH    │ REVISION │\n"
          "├────────────┼──────────┤\n"
          "│ 3842061107 │        5 │\n"
          "└────────────┴──────────┘\n");
    CHECK_FALSE(lockstep::write_values("xml", {}).has_value());
  }
}
