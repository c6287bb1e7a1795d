#include "apps/lockstepd/standby_options.h"

#include <doctest/doctest.h>

#include "apps/lockstepd/program.h"

namespace lockstepd {

TEST_CASE("standby flags that cannot work are refused, and the message names the flag") {
  const std::string source = "--standby-source=a:1, https://b:2";
  const std::pair<std::vector<std::string>, std::string> cases[] = {
      {{"--standby-user=root"}, "--standby-user needs --standby-source"},
      {{"--standby-listen-urls=http://127.0.0.1:1"}, "--standby-listen-urls needs --standby-source"},
      {{"--standby-source=a"}, "--standby-source: "},
      {{source, "--standby-cert=file"}, "--standby-cert and --standby-key"},
      {{source, "--standby-password=secret"}, "--standby-user and --standby-password"},
      {{source, "--standby-check-interval=0s"}, "--standby-check-interval must be"},
      {{source, "--flight-recorder-bytes=1G"}, "--flight-recorder-bytes cannot be combined"},
      {{source, "--standby-listen-urls=http://localhost:2379"}, "--listen-client-urls and --standby-listen-urls both name"},
  };
  for (const auto& one : cases) {
    const Parsed<Options> options = make_options(*parse_arguments(program(), one.first), "");
    REQUIRE_FALSE(options.has_value());
    CHECK_EQ(options.error().text.substr(0, one.second.size()), one.second);
  }
  const std::vector<std::string> good = {source};
  const std::vector<io::Address> addresses = {{"a", 1}, {"b", 2, io::Security::upstream}};
  CHECK(make_options(*parse_arguments(program(), good), "")->config.standby.source == addresses);
}

}  // namespace lockstepd
