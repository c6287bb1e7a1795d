// Size flags that etcd does not have accept units. etcd's own flags do not.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "apps/lib/hosting/recording/recorded_flags.h"
#include "apps/lib/hosting/settings/config_file.h"
#include "apps/lockstepd/options.h"
#include "apps/lockstepd/program.h"

namespace lockstepd {
namespace {

constexpr Origin kSizeOrigins[] = {Origin::command_line, Origin::environment, Origin::file};

Parsed<Settings> set_size(Origin origin, const std::string& flag, const std::string& value) {
  if (origin == Origin::file) return parse_config(program(), flag + ": " + value + "\n", "f.yml");
  if (origin == Origin::environment)
    return add_environment(Settings(program()), std::vector{program().variable_of(*program().find_flag(flag)) + "=" + value});
  return parse_arguments(program(), std::vector{"--" + flag + "=" + value});
}

TEST_CASE("size flags accept units and every plain number, as flags, variables and keys") {
  struct Case {
    std::string text;
    std::uint64_t bytes;
  };
  const Case cases[] = {
      {"1G", 1'000'000'000},
      {"512MiB", 536'870'912},
      {"1.5 gib", 1'610'612'736},
      {"0", 0},
      {"0G", 0},
      {"100000000", 100'000'000},
      {"100_000_000", 100'000'000},
      {"0x1000000B", 0x1000000B},  // B is a digit here, not a unit
      {"01000000000", 01000000000},
      {"18446744073709551615", UINT64_MAX},
  };
  for (const Origin origin : kSizeOrigins) {
    for (const Case& c : cases) {
      CAPTURE(origin);
      CAPTURE(c.text);
      CHECK_EQ(make_options(set_size(origin, "memory-limit", c.text).value(), "").value().config.memory_limit_bytes, c.bytes);
      CHECK_EQ(make_options(set_size(origin, "flight-recorder-bytes", c.text).value(), "").value().flight_bytes, c.bytes);
    }
  }
  CHECK_EQ(set_size(Origin::file, "memory-limit", "1e+09").value().get("memory-limit"), "1000000000");
}

TEST_CASE("the error for a bad size names the flag and gives examples") {
  for (const Origin origin : kSizeOrigins) {
    for (const std::string text : {"1X", "G", "-1G", "1.5", "1,5G", "1GG", "99999999T", "18446744073709551616"}) {
      CAPTURE(origin);
      CAPTURE(text);
      const Parsed<Settings> settings = set_size(origin, "memory-limit", text);
      REQUIRE_FALSE(settings.has_value());
      const std::string name = origin == Origin::environment ? "ETCD_MEMORY_LIMIT" : "memory-limit";
      CHECK(settings.error().text.ends_with(name + ": parse error, expected a size such as 1073741824, 1G or 512MiB"));
      CHECK(settings.error().exit_code == (origin == Origin::command_line ? ExitCode::bad_syntax : ExitCode::failed));
    }
  }
  CHECK_FALSE(set_size(Origin::command_line, "memory-limit", "").has_value());
  CHECK_FALSE(set_size(Origin::command_line, "memory-limit", "0900000000").has_value());  // not octal
}

TEST_CASE("the minimum of a size flag applies to values with a unit") {
  const auto error_of = [](const std::string& flag, const std::string& value) {
    const Parsed<Options> options = make_options(set_size(Origin::command_line, flag, value).value(), "");
    return options ? "" : options.error().text;
  };
  CHECK_EQ(error_of("memory-limit", "64MiB"), "");
  CHECK(error_of("memory-limit", "64M").starts_with("--memory-limit of 64000000 bytes is too small: use at least 64MiB"));
  CHECK_EQ(error_of("flight-recorder-bytes", "1MiB"), "");
  CHECK(error_of("flight-recorder-bytes", "1M").starts_with("--flight-recorder-bytes of 1000000 bytes is too small: use at least 1MiB"));
}

TEST_CASE("etcd's size flags accept no units") {
  for (const Origin origin : kSizeOrigins) {
    for (const std::string flag : {"quota-backend-bytes", "max-request-bytes", "bootstrap-defrag-threshold-megabytes"}) {
      CAPTURE(flag);
      CHECK(set_size(origin, flag, "1000").has_value());
      CHECK_FALSE(set_size(origin, flag, "1M").has_value());
    }
  }
}

TEST_CASE("a flight recording stores sizes in bytes, and its replay has the same limit") {
  for (const Origin origin : kSizeOrigins) {
    const flight::Head head = head_of(set_size(origin, "memory-limit", "512MiB").value(), {});
    CHECK_EQ(head.flags.at("memory-limit"), "536870912");
    CHECK_EQ(config_of(head).value().memory_limit_bytes, 536'870'912);
  }
}

}  // namespace
}  // namespace lockstepd
