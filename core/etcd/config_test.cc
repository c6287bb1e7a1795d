#include "core/etcd/config.h"

#include <doctest/doctest.h>

namespace etcd {
namespace {

ServerConfig good() {
  ServerConfig config;
  config.listen_client = {{"127.0.0.1", 0}};
  return config;
}

// As at the first start, when there is no log.
base::Status validate_all(const ServerConfig& config) {
  if (base::Status status = validate(config); !status) return status;
  return node::validate_bootstrap(config);
}

TEST_CASE("the defaults are accepted") { CHECK(validate_all(good()).has_value()); }

TEST_CASE("a member with a log is not asked about the initial cluster") {
  ServerConfig config = good();
  config.name = "renamed";
  CHECK(validate(config).has_value());
  CHECK(!node::validate_bootstrap(config).has_value());
}

TEST_CASE("names and URLs must be UTF-8, also those that discovery has found") {
  ServerConfig config = good();
  config.name = "z\xFCrich";
  CHECK(validate(config).error().detail.starts_with("--name is not valid UTF-8"));
  config = good();
  config.initial_cluster.push_back({"other", {"http://z\xFCrich:2380"}});
  CHECK(node::validate_bootstrap(config).error().detail.starts_with("--initial-cluster is not valid UTF-8"));
}

TEST_CASE("a request may wait five seconds and two election timeouts") {  // behaviour reference §9
  CHECK(good().request_timeout() == std::chrono::seconds(7));
}

TEST_CASE("an election timeout of five heartbeats is enough") {
  ServerConfig config = good();
  config.election_timeout = 5 * config.heartbeat_interval;
  CHECK(validate(config).has_value());
}

TEST_CASE("contradictions are refused before anything is touched") {
  using std::chrono::milliseconds;
  struct Case { std::string_view name; void (*spoil)(ServerConfig&); std::string_view text; };
  const Case cases[] = {
      {"no name", [](ServerConfig& c) { c.name.clear(); }, "--name must not be empty"},
      {"nothing to listen on", [](ServerConfig& c) { c.listen_client.clear(); }, "--listen-client-urls must name at least one URL"},
      {"nothing to advertise", [](ServerConfig& c) { c.advertise_client_urls.clear(); },
       "--advertise-client-urls must name at least one URL"},
      {"no heartbeat", [](ServerConfig& c) { c.heartbeat_interval = milliseconds(0); }, "--heartbeat-interval must be >0 (set to 0ms)"},
      {"no election", [](ServerConfig& c) { c.election_timeout = milliseconds(0); }, "--election-timeout must be >0 (set to 0ms)"},
      {"elections too early", [](ServerConfig& c) { c.election_timeout = milliseconds(499); },
       "--election-timeout[499ms] should be at least as 5 times as --heartbeat-interval[100ms]"},
      {"elections too late", [](ServerConfig& c) { c.election_timeout = milliseconds(50001); },
       "--election-timeout[50001ms] is too long, and should be set less than 50000ms"},
      {"a name that is not in the cluster", [](ServerConfig& c) { c.name = "x"; },
       "couldn't find local name \"x\" in the initial cluster configuration"},
      {"no request", [](ServerConfig& c) { c.max_request_bytes = 0; }, "--max-request-bytes must be >0 (set to 0)"},
      {"a request that no other member would get", [](ServerConfig& c) { c.max_request_bytes = 300'000'000; },
       "--max-request-bytes 300000000 exceeds the message size limit between members; set it to at most 268369920"},
      {"others, and nothing for them to call",
       [](ServerConfig& c) {
         c.initial_cluster.push_back({"second", {"http://second:2380"}});
         c.listen_peer.clear();
       },
       "--listen-peer-urls must name at least one URL: --initial-cluster names other members"},
      {"a URL of two members",
       [](ServerConfig& c) { c.initial_cluster.push_back({"second", {"http://localhost:2380"}}); },
       "--initial-cluster names the URL http://localhost:2380 twice"},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    ServerConfig config = good();
    c.spoil(config);
    const base::Status status = validate_all(config);
    REQUIRE(!status.has_value());
    CHECK(status.error().code == base::Code::invalid);
    CHECK_EQ(status.error().detail, c.text);
  }
}

TEST_CASE("the shortest lease is one and a half election timeouts, in whole seconds and whole ticks") {  // behaviour reference §5.1
  struct Case {
    std::int64_t heartbeat, election, seconds;
  };
  constexpr Case cases[] = {{100, 1000, 2}, {100, 500, 1}, {10, 60, 1}, {1000, 5000, 7}, {300, 1599, 3}, {5000, 50000, 75}};
  for (const Case& c : cases) {
    CAPTURE(c.election);
    ServerConfig config;
    config.heartbeat_interval = std::chrono::milliseconds(c.heartbeat);
    config.election_timeout = std::chrono::milliseconds(c.election);
    CHECK_EQ(config.lease_ttl_min(), c.seconds);
  }
}

}  // namespace
}  // namespace etcd
