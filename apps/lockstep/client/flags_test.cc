#include "apps/lockstep/client/flags.h"

#include <doctest/doctest.h>

namespace lockstep {

namespace {
constexpr Flag kSampleFlags[] = {{"endpoints", "HOST:PORT", "where"}, {"write-out", "FORM", "how", 'w'}, {"force", "", "all the same"}};
}  // namespace

TEST_CASE("flags and words come in any order") {
  const base::Result<Flags> flags = Flags::parse({"one", "--endpoints=a:1", "-w", "json", "two", "--force", "--", "--three"}, kSampleFlags);
  REQUIRE(flags.has_value());
  CHECK(flags->words() == std::vector<std::string>{"one", "two", "--three"});
  CHECK(flags->text("endpoints") == "a:1");
  CHECK(flags->text("write-out") == "json");
  CHECK(flags->has("force"));
  CHECK_FALSE(flags->has("help"));
  CHECK(flags->text("missing", "otherwise") == "otherwise");
}

TEST_CASE("a switch can be off") {
  const base::Result<Flags> flags = Flags::parse({"--force=false"}, kSampleFlags);
  REQUIRE(flags.has_value());
  CHECK_FALSE(flags->has("force"));
}

TEST_CASE("what makes no sense is named") {
  struct Case {
    std::vector<std::string> arguments;
    std::string_view says;
  };
  const Case cases[] = {{{"--endpoint", "a:1"}, "unknown flag: --endpoint"},
                        {{"-x"}, "unknown flag: -x"},
                        {{"--endpoints"}, "flag needs an argument: --endpoints"},
                        {{"--force=maybe"}, "--force is true or false, not `maybe`"}};
  for (const Case& c : cases) {
    const base::Result<Flags> flags = Flags::parse(c.arguments, kSampleFlags);
    REQUIRE_FALSE(flags.has_value());
    CHECK(flags.error().detail == c.says);
  }
}

}  // namespace lockstep
