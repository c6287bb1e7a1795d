// Tests the access rules, the paging and the limits of /ui/rows on a simulated member.
#include "core/service/ui/rows_endpoint.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>

#include "core/service/testing/features_cluster.h"
#include "core/service/testing/test_kinds.h"
#include "io/sim/test_programs.h"

namespace service::testing {

namespace {

class UiCluster : public FeaturesCluster {
 public:
  explicit UiCluster(bool has_tokens = false)
      : FeaturesCluster(1, [has_tokens] {
          auto made = std::make_unique<Kinds>();
          if (has_tokens) made->authenticate_with(caller_in_token);
          return made;
        }) {
    members[0]->options.has_ui_rows = true;
  }

  // Returns the status, and sets `body`.
  std::string fetch(const std::string& path, const std::string& headers = "Host: localhost:2379\r\n") {
    io::sim::testing::TestPeer peer;
    peer.stream = client.world().network.connect(address(0), peer);
    peer.send("GET " + path + " HTTP/1.1\r\n" + headers + "Connection: close\r\n\r\n");
    wait_until([&] {
      longest_turn = std::max(longest_turn, members[0]->machine.host().last_turn().spent());
      return peer.finished || peer.closed;
    });
    body = nlohmann::json::parse(peer.received.substr(peer.received.find("\r\n\r\n") + 4), nullptr, false);
    return peer.received.substr(9, 3);
  }

  // The rows of all pages.
  nlohmann::json list(const std::string& query) {
    nlohmann::json rows = nlohmann::json::array();
    std::string from;
    do {
      REQUIRE_EQ(fetch("/ui/rows?" + query + "&from=" + from), "200");
      CHECK_LE(body["rows"].size(), RowsPage::kRowsMax);
      rows.insert(rows.end(), body["rows"].begin(), body["rows"].end());
      from.clear();
      for (const char c : body.value("next", "")) from += c == '+' ? std::string("%2B") : std::string(1, c);
    } while (!from.empty());
    return rows;
  }

  nlohmann::json body;
  base::Duration longest_turn{};
};

}  // namespace

TEST_CASE("without its flag /ui shows the tables, but no rows") {
  UiCluster cluster;
  cluster[0].options.has_ui_rows = Options().has_ui_rows;
  cluster.start();
  CHECK_EQ(cluster.fetch("/ui"), "200");
  CHECK_EQ(cluster.fetch("/ui/rows?table=items"), "404");
  REQUIRE_EQ(cluster.fetch("/ui/figures"), "200");
  CHECK_EQ(cluster.body["shows_rows"], false);
  CHECK_NE(cluster.body.dump().find(R"({"kind":"timers","name":"alarms","rows":1})"), std::string::npos);
  CHECK_EQ(cluster.body.dump().find('$'), std::string::npos);
}

TEST_CASE("only administrators get rows") {
  UiCluster cluster(true);
  cluster[0].options.admins = {"root"};
  cluster.start();
  CHECK_EQ(cluster.fetch("/ui/rows?table=total", "Host: m1\r\n"), "401");
  CHECK_EQ(cluster.fetch("/ui/rows?table=total", "Host: m1\r\nAuthorization: Bearer ann\r\n"), "403");
  CHECK_EQ(cluster.fetch("/ui/rows?table=total", "Host: m1\r\nAuthorization: Bearer root\r\n"), "200");
  CHECK_EQ(cluster.body["rows"].dump(), R"([{"value":"18446744073709551615"}])");
  CHECK_EQ(cluster.fetch("/ui/rows?table=$sessions", "Host: m1\r\nAuthorization: Bearer root\r\n"), "404");
}

TEST_CASE("without named administrators, only the administration socket shows rows") {
  UiCluster cluster;
  cluster[0].is_client_admin = false;
  cluster.start();
  CHECK_EQ(cluster.fetch("/ui/figures"), "200");
  CHECK_EQ(cluster.fetch("/ui/rows?table=total"), "403");
}

TEST_CASE("a page of another origin gets no rows, even if --cors lists it") {
  UiCluster cluster;
  cluster[0].options.config.cors_origins = {"*"};
  cluster.start();
  const std::string headers = "Host: localhost\r\nOrigin: http://other.test\r\n";
  CHECK_EQ(cluster.fetch("/ui/figures", headers), "200");
  CHECK_EQ(cluster.fetch("/ui/rows?table=total", headers), "403");
}

TEST_CASE("a service serves only its own hosts and origin, and those that are listed") {
  UiCluster cluster;
  cluster[0].options.config.host_whitelist = {"listed.test"};
  cluster[0].options.config.cors_origins = {"https://page.test:443"};
  cluster.start();
  for (const std::string host : {"localhost", "LocalHost:1", "10.0.0.1:2379", "[::1]:2379", "[::1]", "m1:2379", "listed.test:80"}) {
    CHECK_MESSAGE(cluster.fetch("/ui/figures", "Host: " + host + "\r\n") == "200", host);
  }
  for (const std::string host : {"other.test", "127.other.test", "localhost.other.test:2379", "m1.other.test", "dead.beef", "m2"}) {
    CHECK_MESSAGE(cluster.fetch("/ui/figures", "Host: " + host + "\r\n") == "421", host);
  }
  for (const std::string origin : {"http://localhost:2379", "https://page.test"}) {
    CHECK_MESSAGE(cluster.fetch("/ui/figures", "Host: localhost:2379\r\nOrigin: " + origin + "\r\n") == "200", origin);
  }
  for (const std::string origin : {"http://localhost:8000", "http://localhost", "http://page.test", "null", ""}) {
    CHECK_MESSAGE(cluster.fetch("/ui/figures", "Host: localhost:2379\r\nOrigin: " + origin + "\r\n") == "403", origin);
  }
}

TEST_CASE("the pages of /ui/rows have each row once, and take short turns") {
  UiCluster cluster;
  cluster.start();
  Row request = counted("k", 230);
  request.set_value(std::string(3900, '\1'));
  REQUIRE_EQ(cluster.run(0, "Load", request), "");
  REQUIRE_EQ(cluster.run(0, "Load", counted("s", 120)), "");
  cluster.sim.run_for(10s);
  const nlohmann::json rows = cluster.list("table=rows&prefix=k");
  REQUIRE_EQ(rows.size(), 230);
  for (std::size_t i = 1; i < rows.size(); ++i) CHECK(rows[i - 1]["key"] < rows[i]["key"]);
  CHECK_EQ(rows[0]["value"]["value"], request.value());
  CHECK_EQ(cluster.list("table=rows&prefix=s").size(), 120);
  CHECK_EQ(cluster.list("table=items&prefix=ann").size(), 2);
  CHECK_LE(cluster.longest_turn, io::kTurnMax);
  CHECK_EQ(cluster.fetch("/ui/rows?table=alarms&prefix=x"), "400");
  CHECK_EQ(cluster.fetch("/ui/rows?table=rows&from=*"), "400");
  CHECK_EQ(cluster.fetch("/ui/rows?table=nothing"), "404");
}

TEST_CASE("/ui/rows gives only the size of a large row or key, also after a restart") {
  UiCluster cluster;
  cluster.start();
  cluster.put(0, row("big", std::string(1'000'000, 'x')));
  cluster.put(0, row("big, then small", std::string(5000, 'x')));
  cluster.put(0, row("big, then small", "x"));
  cluster.put(0, row("big" + std::string(1500, 'k')));
  for (int start = 0; start < 2; ++start) {
    const nlohmann::json rows = cluster.list("table=rows&prefix=big");
    REQUIRE_EQ(rows.size(), 3);
    CHECK_EQ(rows[0].dump(), R"({"key":"big","row_bytes":1000018})");
    CHECK_EQ(rows[1]["value"]["value"], "x");
    CHECK_EQ(rows[2]["key_bytes"], 1503);
    cluster.sim.run_for(10s);
    cluster.restart(0, cluster[0].make_service);
  }
  REQUIRE_EQ(cluster.run(0, "Load", counted(std::string(1500, 'z'), 60)), "");
  CHECK_LT(cluster.list("table=rows&prefix=z").size(), 60);
  CHECK_EQ(cluster.body["is_cut"], true);
}

}  // namespace service::testing
