#include "apps/lib/hosting/settings/tracing_options.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "apps/lockstepd/program.h"

namespace lockstepd {
namespace {

Parsed<node::Config> insight(const std::vector<std::string>& arguments, io::Level level = io::Level::info) {
  const Parsed<Settings> settings = parse_arguments(program(), arguments);
  REQUIRE(settings.has_value());
  node::Config config;
  if (const Parsed<bool> filled = fill_insight(*settings, level, config); !filled) return std::unexpected(filled.error());
  return config;
}

TEST_CASE("slow requests, profiles and traces have etcd's defaults") {
  const auto config = insight({});
  REQUIRE(config);
  CHECK(config->warning_apply_duration == std::chrono::milliseconds(100));
  CHECK(config->warning_unary_request_duration == std::chrono::milliseconds(300));
  CHECK_FALSE(config->has_profiles);
  CHECK_FALSE(config->tracing.is_enabled);
  CHECK(insight({}, io::Level::debug)->has_profiles);
  CHECK(insight({"--enable-pprof"})->has_profiles);
}

TEST_CASE("the tracing flags configure the collector") {
  const auto config =
      insight({"--enable-distributed-tracing", "--distributed-tracing-address=[::1]:55", "--distributed-tracing-service-name=store",
               "--distributed-tracing-instance-id=m1", "--distributed-tracing-sampling-rate=10000"});
  REQUIRE(config);
  CHECK(config->tracing.is_enabled);
  CHECK(config->tracing.collector == io::Address{"::1", 55});
  CHECK(config->tracing.service_name == "store");
  CHECK(config->tracing.instance_id == "m1");
  CHECK(config->tracing.samples_per_million == 10000);
}

TEST_CASE("invalid tracing flags are rejected with etcd's messages, but only if tracing is enabled") {
  struct Case {
    std::string argument;
    std::string_view says;
  };
  const Case cases[] = {
      {"--distributed-tracing-sampling-rate=-1",
       "distributed tracing configurition is not valid: (tracing sampling rate must be positive)"},
      {"--distributed-tracing-sampling-rate=1000001",
       "distributed tracing configurition is not valid: (tracing sampling rate must be less than 1000000)"},
      {"--distributed-tracing-address=collector", "--distributed-tracing-address \"collector\" does not have the form host:port"},
      {"--distributed-tracing-address=", "--distributed-tracing-address \"\" does not have the form host:port"},
  };
  for (const Case& c : cases) {
    CAPTURE(c.argument);
    CHECK(insight({c.argument}).has_value());
    const auto refused = insight({"--enable-distributed-tracing", c.argument});
    REQUIRE_FALSE(refused.has_value());
    CHECK(refused.error().text == c.says);
  }
}

}  // namespace
}  // namespace lockstepd
