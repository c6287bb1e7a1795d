#include "apps/lib/hosting/settings/discovery_options.h"

#include <doctest/doctest.h>

#include "apps/lockstepd/options.h"
#include "apps/lockstepd/program.h"

using namespace lockstepd;

namespace {

const std::string kToken = "--discovery-token=t";

Parsed<Options> options_with(const std::vector<std::string>& arguments) {
  const Parsed<Settings> settings = parse_arguments(program(), arguments);
  REQUIRE(settings.has_value());
  return make_options(*settings, "");
}

std::string refusal_of(const std::vector<std::string>& arguments) {
  const Parsed<Options> options = options_with(arguments);
  return options ? "" : options.error().text;
}

}  // namespace

TEST_CASE("a token and endpoints configure the discovery service") {
  const Parsed<Options> options = options_with({kToken, "--discovery-endpoints=http://a:1, b:2,http://a:1", "--discovery-user=u",
                                                "--discovery-password=p", "--discovery-request-timeout=7s", "--initial-cluster="});
  REQUIRE(options.has_value());
  CHECK(options->warnings.empty());
  REQUIRE(options->discovery.registry.has_value());
  const node::RegisterConfig& config = *options->discovery.registry;
  CHECK(config.token == "t");
  CHECK(config.endpoints == std::vector<io::Address>{{"a", 1}, {"b", 2}});
  CHECK(config.user == "u");
  CHECK(config.password == "p");
  CHECK(config.request_timeout == std::chrono::seconds(7));
  CHECK(config.dial_timeout == std::chrono::seconds(2));
  CHECK_FALSE(options->discovery.registry_tls.has_value());
  CHECK(to_text(options->discovery) == "discovers its cluster with the token t at http://a:1,http://b:2");
  const Parsed<Options> path = options_with({kToken, "--discovery-endpoints=unix:///run/etcd.sock"});
  REQUIRE(path.has_value());
  CHECK(path->discovery.registry->endpoints == std::vector<io::Address>{{"/run/etcd.sock", 0}});
}

TEST_CASE("an endpoint uses TLS if its scheme is https, or if it has no scheme and a TLS flag is set") {
  const std::string endpoints = "--discovery-endpoints=http://a:1,https://b:2,c:3";
  const auto security = [](const Parsed<Options>& options, std::size_t at) {
    return options->discovery.registry->endpoints.at(at).security;
  };
  const Parsed<Options> plain = options_with({kToken, endpoints});
  REQUIRE(plain.has_value());
  CHECK(security(plain, 0) == io::Security::none);
  CHECK(security(plain, 1) == io::Security::clients);
  CHECK(security(plain, 2) == io::Security::none);
  CHECK(plain->discovery.registry_tls.has_value());
  for (const std::string flag :
       {"--discovery-cacert=ca.crt", "--discovery-insecure-transport=false", "--discovery-insecure-skip-tls-verify"}) {
    CAPTURE(flag);
    const Parsed<Options> secure = options_with({kToken, endpoints, flag});
    REQUIRE(secure.has_value());
    CHECK(security(secure, 0) == io::Security::none);
    CHECK(security(secure, 2) == io::Security::clients);
    CHECK(secure->discovery.registry_tls->verifies_dialled == (flag != "--discovery-insecure-skip-tls-verify"));
  }
}

TEST_CASE("only one discovery method may be set") {
  const std::string endpoints = "--discovery-endpoints=http://a:1";
  const std::string srv = "--discovery-srv=example.com";
  const std::string cluster = "--initial-cluster=default=http://localhost:2380";
  for (const std::vector<std::string>& arguments :
       {std::vector{kToken, endpoints, srv}, std::vector{kToken, endpoints, cluster}, std::vector{srv, cluster}}) {
    CHECK(refusal_of(arguments) ==
          "multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\", \"discovery-endpoints\" or \"discovery-srv\"");
  }
  CHECK(refusal_of({kToken}) == "both --discovery-token and --discovery-endpoints must be set");
  CHECK(refusal_of({endpoints}) == "both --discovery-token and --discovery-endpoints must be set");
  CHECK(refusal_of({kToken, endpoints + ","}) == "--discovery-endpoints must not contain empty endpoints");
  CHECK(refusal_of({kToken, "--discovery-endpoints=a"}).starts_with("--discovery-endpoints: URL address does not have the form"));
  CHECK(refusal_of({kToken, endpoints, "--discovery-cert=a.crt"}).starts_with("--discovery-cert and --discovery-key must both be present"));
  CHECK(refusal_of({"--discovery-srv-name=x"}).starts_with("--discovery-srv-name needs --discovery-srv"));
  CHECK(refusal_of({"--discovery-fallback=proxy"}) == "v2 proxy is deprecated, and --discovery-fallback can't be configured as \"proxy\"");
  CHECK(refusal_of({"--discovery-fallback=stay"}).starts_with("invalid value \"stay\" for flag -discovery-fallback"));
  CHECK(refusal_of({"--discovery-fallback=exit", srv}).empty());
}

TEST_CASE("without a CA file, peers found in DNS must present certificates for the domain") {
  const std::vector<std::string> common = {"--discovery-srv=example.com", "--peer-cert-file=a.crt", "--peer-key-file=a.key"};
  const Parsed<Options> without = options_with(common);
  REQUIRE(without.has_value());
  CHECK(without->tls.members->dialled_name == "example.com");
  std::vector<std::string> arguments = common;
  arguments.emplace_back("--peer-trusted-ca-file=ca.crt");
  const Parsed<Options> with = options_with(arguments);
  REQUIRE(with.has_value());
  CHECK(with->tls.members->dialled_name.empty());
}
