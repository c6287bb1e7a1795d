#include "core/service/state/idempotency_keys.h"

#include <doctest/doctest.h>

#include <memory>
#include <utility>
#include <vector>

#include "core/service/testing/features_cluster.h"

namespace service::testing {

namespace {

lockstep::ServiceFactory with_keys(lockstep::KeyOptions options = {}, std::uint32_t since = 2) {
  return [options, since] {
    auto service = std::make_unique<Features>();
    service->idempotency_keys(lockstep::since(since), options);
    service->authenticate_with(
        [](const lockstep::Metadata& metadata) -> lockstep::Result<std::string> { return std::string(metadata.bearer_token()); });
    return service;
  };
}

rpc::CallOptions keyed(std::string key, std::string caller = "ann") {
  return {std::nullopt, {{std::string(kKeyHeader), std::move(key)}, {"token", std::move(caller)}}};
}

// Each execution of Take returns the next of the rows 1 to 9.
struct KeyedCluster : FeaturesCluster {
  KeyedCluster(std::size_t size, const lockstep::ServiceFactory& make_service) : FeaturesCluster(size, make_service) {
    start();
    for (int i = 1; i <= 9; ++i) put(0, row("job" + std::to_string(i), std::to_string(i)));
  }
  std::string take(const rpc::CallOptions& options, std::size_t member = 0) { return run(member, "Take", row("job"), options); }
  double key_count() { return metric(0, "lockstep_service_idempotency_keys"); }
};

}  // namespace

TEST_CASE("a key belongs to one request of one caller, on every member and after a restart") {
  KeyedCluster cluster(3, with_keys());
  CHECK_EQ(cluster.take(keyed("k")), "1");
  CHECK_EQ(cluster.take(keyed("\"k\""), 1), "1");
  CHECK_EQ(cluster.take(keyed("k", "bob")), "2");
  CHECK_EQ(cluster.run(0, "Take", row("jo"), keyed("k")), rpc::to_text(key_reused()));
  CHECK_EQ(cluster.run(0, "Erase", row("job"), keyed("k")), rpc::to_text(key_reused()));
  CHECK_EQ(cluster.run(0, "Get", row("job3"), keyed("k")), "3");

  cluster.sim.run_for(10s);
  for (const auto& member : cluster.members) member->crash();
  cluster.start();
  CHECK_EQ(cluster.take(keyed("k"), 2), "1");
  CHECK_EQ(cluster.take(keyed("other")), "3");
}

TEST_CASE("a write that gRPC marks as a retry needs a key or a session") {
  KeyedCluster cluster(1, with_keys());
  const auto retried = [](rpc::CallOptions options) {
    options.metadata.emplace_back(kPreviousAttemptsHeader, "1");
    return options;
  };
  CHECK_EQ(cluster.take(retried({})), rpc::to_text(unsafe_retry()));
  CHECK_EQ(cluster.run(0, "Get", row("job1"), retried({})), "1");
  CHECK_EQ(cluster.take(retried(keyed("k"))), "1");
  CHECK_EQ(cluster.take(retried(in_session(cluster.open_session(0), 1))), "2");
}

TEST_CASE("a malformed key is refused") {
  KeyedCluster cluster(1, with_keys());
  for (const std::string& key : Texts{"", "\"\"", "caf\xc3\xa9", std::string(256, 'k')})
    CHECK_EQ(cluster.take(keyed(key)), rpc::to_text(invalid_key()));
  CHECK_EQ(cluster.take(keyed(std::string(255, 'k'))), "1");
}

TEST_CASE("a full store of keys serves retries, and refuses new keys until one has expired") {
  KeyedCluster cluster(1, with_keys({.lifetime = 20s, .count_max = 2}));
  CHECK_EQ(cluster.take(keyed("a")), "1");
  cluster.sim.run_for(19s);
  CHECK_EQ(cluster.take(keyed("b")), "2");
  CHECK_EQ(cluster.take(keyed("c")), rpc::to_text(too_many_keys()));
  CHECK_EQ(cluster.take(keyed("a")), "1");
  CHECK_EQ(cluster.take({}), "3");
  cluster.sim.run_for(1s);
  CHECK_EQ(cluster.take(keyed("c")), "4");

  // Lower limits in the next build erase nothing early.
  cluster.restart(0, with_keys({.lifetime = 1s, .count_max = 1}));
  cluster.sim.run_for(15s);
  CHECK_EQ(cluster.take(keyed("b")), "2");
  CHECK_EQ(cluster.key_count(), 2);
  cluster.sim.run_for(10s);
  CHECK_EQ(cluster.key_count(), 0);
}

TEST_CASE("many keys that expire at once are erased in short turns") {
  KeyedCluster cluster(1, with_keys({.lifetime = 20s}));
  std::vector<std::unique_ptr<TestStream>> calls(700);
  for (std::size_t i = 0; i < calls.size(); ++i) calls[i] = cluster.open(0, "Erase", row("none"), keyed(std::to_string(i)));
  cluster.sim.run_for(15s);
  REQUIRE_EQ(cluster.key_count(), 700);
  CHECK(cluster.wait_while(0, "lockstep_service_idempotency_keys") < io::kTurnMax);
}

TEST_CASE("two waiting attempts with one key get the same response") {
  KeyedCluster cluster(3, with_keys());
  const auto first = cluster.open(0, "Take", row("late"), keyed("k"));
  const auto second = cluster.open(1, "Take", row("late"), keyed("k"));
  cluster.sim.run_for(1s);
  cluster.put(2, row("late", "x"));
  CHECK_EQ(cluster.outcome(*first), "x");
  CHECK_EQ(cluster.outcome(*second), "x");
}

TEST_CASE("an attempt that has waited for much of its key's lifetime does not run") {
  KeyedCluster cluster(1, with_keys({.lifetime = 4s}));
  const auto old = cluster.open(0, "Take", row("late"), keyed("k"));
  cluster.sim.run_for(3s);
  cluster.put(0, row("late", "x"));
  CHECK(cluster.outcome(*old).starts_with("UNAVAILABLE"));
  CHECK_EQ(cluster.run(0, "Take", row("late"), keyed("k")), "x");
}

TEST_CASE("a request that a frozen member reads after its key has expired does not run again") {
  for (const bool stops_clock : {false, true}) {
    KeyedCluster cluster(3, with_keys({.lifetime = 4s}));
    const std::size_t leader = cluster.leader();
    const std::size_t frozen = (leader + 1) % 3;
    rpc::ChannelOptions patient;
    patient.connect_timeout = 30s;
    stops_clock ? cluster[frozen].machine.suspend(10s) : cluster[frozen].machine.pause(10s);
    const auto late = cluster.open(frozen, "Take", row("job"), keyed("k"), patient);
    CHECK_EQ(cluster.take(keyed("k"), leader), "1");
    CHECK_EQ(cluster.outcome(*late), rpc::to_text(command_too_old()));
    cluster.sim.run_for(2s);
    CHECK_EQ(cluster.take(keyed("next"), frozen), "2");
  }
}

TEST_CASE("writes with keys succeed after the cluster has been idle for longer than a key lives") {
  KeyedCluster cluster(3, with_keys({.lifetime = 4s}));
  CHECK_EQ(cluster.take(keyed("a")), "1");
  cluster.sim.run_for(60s);
  std::vector<std::unique_ptr<TestStream>> calls(3);
  for (std::size_t i = 0; i < calls.size(); ++i) calls[i] = cluster.open(i, "Take", row("job"), keyed(std::to_string(i)));
  for (const auto& call : calls) CHECK_EQ(cluster.outcome(*call).size(), 1);
}

TEST_CASE("one caller can be kept from using up all keys") {
  KeyedCluster cluster(1, with_keys({.lifetime = 20s, .count_max = 10, .caller_count_max = 2}));
  CHECK_EQ(cluster.take(keyed("a")), "1");
  CHECK_EQ(cluster.take(keyed("b")), "2");
  cluster.sim.run_for(5s);
  cluster.restart(0, cluster[0].make_service);
  CHECK_EQ(cluster.take(keyed("c")), rpc::to_text(too_many_keys_of_caller()));
  CHECK_EQ(cluster.take(keyed("a")), "1");
  CHECK_EQ(cluster.take(keyed("c", "bob")), "3");
  cluster.sim.run_for(30s);
  CHECK_EQ(cluster.take(keyed("c")), "4");
}

TEST_CASE("stored responses fill the quota only until their keys expire") {
  KeyedCluster cluster(1, with_keys({.lifetime = 60s}));
  cluster[0].options.config.quota_backend_bytes = 4 << 20;
  cluster.restart(0, cluster[0].make_service);
  const auto put_and_take = [&cluster](int number) {
    const std::string put = cluster.run(0, "Put", row("large", std::string(100'000, 'x')));
    return put.empty() && cluster.run(0, "Take", row("large"), keyed(std::to_string(number))).starts_with("x");
  };
  int count = 0;
  while (put_and_take(count)) REQUIRE(++count < 50);
  CHECK(count > 10);
  cluster.sim.run_for(70s);
  CHECK(put_and_take(count));
  CHECK_FALSE(cluster[0].has_logged("raising alarm"));
}

TEST_CASE("the same bytes in another order are another request, also with an unknown field") {
  KeyedCluster cluster(1, with_keys());
  const auto put = [&cluster](const Row& request) {
    return cluster.finish<Row>(*cluster.begin_call(0, "/features.Rows/Put", request.SerializeAsString() + "\x78\x01", keyed("k")));
  };
  CHECK(static_cast<bool>(put(row("a", "b"))));
  CHECK_EQ(put(row("b", "a")).error().message, key_reused().message);
}

TEST_CASE("keys with a shortened lifetime are erased before the older ones") {
  KeyedCluster cluster(1, with_keys({.lifetime = 24h}));
  CHECK_EQ(cluster.take(keyed("long")), "1");
  cluster.restart(0, with_keys({.lifetime = 1s}));
  CHECK_EQ(cluster.take(keyed("short")), "2");
  cluster.sim.run_for(62s);
  CHECK_EQ(cluster.key_count(), 1);
}

TEST_CASE("a member that is cut off refuses a write with a key at once") {
  KeyedCluster cluster(3, with_keys());
  cluster.isolate(0);
  cluster.sim.run_for(8s);
  CHECK_EQ(cluster.take(keyed("k")), rpc::to_text(status_of(node::ErrorId::no_leader)));
  CHECK_EQ(cluster.take(keyed("k"), 1), "1");
}

TEST_CASE("keys begin with a new version on all members, and never end") {
  KeyedCluster cluster(3, [] { return std::make_unique<Features>(1); });
  CHECK_EQ(cluster.take(keyed("k")), rpc::to_text(keys_not_enabled()));
  CHECK_EQ(cluster.run(0, "Get", row("job1"), keyed("k")), "1");
  CHECK_EQ(cluster.take({}), "1");
  CHECK_EQ(cluster.take({}), "2");

  const auto refusal_of = [&cluster](const lockstep::ServiceFactory& make_service) {
    cluster.sim.run_for(10s);
    cluster[0].crash();
    cluster[0].make_service = make_service;
    cluster[0].start();
    cluster.wait_until([&] { return cluster[0].failure.has_value(); });
    return cluster[0].failure->detail;
  };
  CHECK(refusal_of(with_keys({}, 1)).ends_with("idempotency_keys() is added without a new version; give it since(2)"));
  cluster.restart(0, with_keys());
  CHECK(cluster.take(keyed("k")).starts_with("UNIMPLEMENTED: lockstep: Idempotency-Key needs"));

  cluster.restart(1, with_keys());
  cluster.restart(2, with_keys());
  cluster.sim.run_for(10s);
  CHECK_EQ(cluster.take(keyed("k")), "3");
  CHECK_EQ(cluster.take(keyed("k")), "3");
  CHECK(refusal_of([] { return std::make_unique<Features>(); }).ends_with("keep it with since(2)"));
}

}  // namespace service::testing
