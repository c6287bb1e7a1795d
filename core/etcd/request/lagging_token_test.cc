// A member that has not applied a login, and cannot catch up, does not reject its token on any route.
#include <doctest/doctest.h>

#include <string>

#include "core/etcd/auth/jwt.h"
#include "core/etcd/auth/jwt_samples.h"
#include "core/etcd/errors.h"
#include "core/etcd/testing/test_requests.h"
#include "core/etcd/testing/test_watch.h"

namespace etcd {
namespace {

using namespace std::chrono_literals;
using testing::RawClient;

void add_administrator(const RawClient& client, const std::string& name) {
  etcdserverpb::AuthUserAddRequest add;
  add.set_name(name);
  client.get<etcdserverpb::AuthUserAddResponse>("/etcdserverpb.Auth/UserAdd", add);
  etcdserverpb::AuthUserGrantRoleRequest grant;
  grant.set_user(name);
  grant.set_role("root");
  client.get<etcdserverpb::AuthUserGrantRoleResponse>("/etcdserverpb.Auth/UserGrantRole", grant);
}

// The smallest request that reaches the check of the token.
std::string request_with_key(const node::GatewayRoute& route) {
  if (route.method == "etcdserverpb.Watch.Watch") return testing::TestWatch::request_of("k").SerializeAsString();
  etcdserverpb::RangeRequest range;
  range.set_key("k");
  range.set_serializable(true);
  return route.method.starts_with("etcdserverpb.KV.Range") ? range.SerializeAsString() : std::string();
}

void check_lagging_member(bool uses_jwt, bool knows_of_auth) {
  CAPTURE(uses_jwt);
  CAPTURE(knows_of_auth);
  testing::TestCluster cluster(3);
  for (const auto& member : cluster.members) {
    member->config.auth.bcrypt_cost = 4;
    member->config.auth.token_ttl = 1h;
    if (uses_jwt) member->config.auth.tokens = *make_jwt_provider({"HS256", {"secret", std::string(samples::kSecret)}, {}, 1h});
  }
  cluster.start();
  cluster.sim.run_for(5s);  // for the feature level
  const std::size_t leader = cluster.leader();
  testing::TestMember& lagging = cluster[(leader + 1) % 3];
  RawClient client{cluster, cluster[leader].config.listen_client[0]};
  if (knows_of_auth) client.enable_auth();
  cluster.sim.run_for(1s);
  cluster.sim.partition({{&lagging.node}, {&cluster[leader].node, &cluster[(leader + 2) % 3].node}});
  if (!knows_of_auth) client.enable_auth();
  add_administrator(client, "ann");
  client.log_in("ann");
  REQUIRE(!client.token.empty());

  client.address = lagging.config.listen_client[0];
  for (const node::GatewayRoute& route : RawClient::all_routes()) {
    CAPTURE(route.method);
    testing::RawResponse response;
    client.call(node::method_of(route).rpc_path, request_with_key(route), response);
    CHECK(response.messages.empty());
    REQUIRE(response.status.has_value());
    // As in etcd, Observe reports every failure as Unknown.
    if (route.method.ends_with("Observe")) CHECK_EQ(response.status->message, wire_error(ErrorId::timeout).text);
    else CHECK_MESSAGE(response.status->code == rpc::StatusCode::unavailable, response.status->message);
  }
  for (const char* const page : {"/ui/load", "/ui/sizes"}) CHECK_EQ(client.http("GET", page).substr(0, 3), knows_of_auth ? "503" : "200");

  cluster.sim.heal();
  cluster.sim.run_for(10s);
  testing::RawResponse watch;
  client.call("/etcdserverpb.Watch/Watch", testing::TestWatch::request_of("k").SerializeAsString(), watch);
  etcdserverpb::WatchResponse created;
  REQUIRE(created.ParseFromString(watch.messages.at(0)));
  CHECK_FALSE(created.canceled());
}

TEST_CASE("a lagging member that is cut off is unavailable for a token that is newer than its state") {
  for (const bool uses_jwt : {false, true}) {
    for (const bool knows_of_auth : {false, true}) check_lagging_member(uses_jwt, knows_of_auth);
  }
}

}  // namespace
}  // namespace etcd
