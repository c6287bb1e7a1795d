#include "apps/lib/runs/flags.h"

#include <doctest/doctest.h>

#include <ostream>

namespace runs {

namespace {
constexpr Flag kSampleFlags[] = {
    {"endpoints", "HOST:PORT", "where"}, {"write-out", "FORM", "how", "simple", 'w'}, {"force", "", "regardless"}};

base::Result<Flags> parse_sample(const std::vector<std::string>& arguments) { return Flags::parse(arguments, kSampleFlags); }
}  // namespace

TEST_CASE("flags and words come in any order") {
  const base::Result<Flags> flags = parse_sample({"one", "--endpoints=a:1", "-w", "json", "two", "--force", "--", "--three"});
  REQUIRE(flags.has_value());
  CHECK(flags->words() == std::vector<std::string>{"one", "two", "--three"});
  CHECK(flags->text("endpoints") == "a:1");
  CHECK(flags->text("write-out") == "json");
  CHECK(flags->has("force"));
  CHECK_FALSE(flags->has("help"));
  CHECK(flags->text("missing").empty());
}

TEST_CASE("a switch can be off") {
  const base::Result<Flags> flags = parse_sample({"--force=false"});
  REQUIRE(flags.has_value());
  CHECK_FALSE(flags->has("force"));
}

TEST_CASE("a flag that is not given has its default") {
  const base::Result<Flags> flags = parse_sample({});
  REQUIRE(flags.has_value());
  CHECK(flags->text("write-out") == "simple");
  CHECK_FALSE(flags->has("write-out"));
}

TEST_CASE("an error names the flag") {
  struct Case {
    std::vector<std::string> arguments;
    std::string_view message;
  };
  const Case cases[] = {{{"--endpoint", "a:1"}, "unknown flag: --endpoint; did you mean `--endpoints`?"},
                        {{"-x"}, "unknown flag: -x"},
                        {{"--endpoints"}, "flag needs an argument: --endpoints"},
                        {{"--force=maybe"}, "--force takes true or false, not `maybe`"}};
  for (const Case& c : cases) {
    const base::Result<Flags> flags = parse_sample(c.arguments);
    REQUIRE_FALSE(flags.has_value());
    CHECK(flags.error().detail == c.message);
  }
}

}  // namespace runs
