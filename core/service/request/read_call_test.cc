// Calls that wait for a change, and stale reads.
#include <string>
#include <vector>

#include "core/service/client/client.h"
#include "core/service/testing/features_cluster.h"

namespace service::testing {
namespace {

rpc::CallOptions stale(const std::string& position = {}) {
  return {std::nullopt, {{std::string(kStaleHeader), "true"}, {std::string(kPositionHeader), position}}};
}

TEST_CASE("a read and a write wait for the rows that they have read, without log entries") {
  FeaturesCluster cluster(3);
  cluster.start();
  cluster.sim.run_for(1s);
  const std::uint64_t index = cluster.status(0).raftindex();
  const auto read = cluster.open(0, "Await", row("a"));
  std::vector<std::unique_ptr<TestStream>> takes(20);
  for (auto& take : takes) take = cluster.open(1, "Take", row("job"));
  cluster.sim.run_for(20s);
  cluster.put(2, row("jo", "other"));
  cluster.put(2, row("joc", "other"));
  cluster.sim.run_for(1s);
  CHECK_FALSE(read->end.has_value());
  for (std::size_t i = 0; i < takes.size(); ++i) {
    cluster.put(2, row("job" + std::to_string(i), "work"));
    cluster.sim.run_for(100ms);
    REQUIRE_EQ(std::count_if(takes.begin(), takes.end(), [](const auto& take) { return take->end.has_value(); }), i + 1);
  }
  CHECK_EQ(cluster.status(0).raftindex(), index + 2 + 2 * takes.size());
  cluster.put(2, row("a", "here"));
  CHECK_EQ(cluster.outcome(*read), "here");
  CHECK_EQ(cluster.metric(0, "lockstep_service_waiting_calls") + cluster.metric(1, "lockstep_service_waiting_calls"), 0);
}

TEST_CASE("a stale read needs no quorum, and never goes behind its position") {
  FeaturesCluster cluster(3);
  cluster.start();
  const std::size_t leader = cluster.leader();
  const std::size_t alone = (leader + 1) % 3;
  cluster.put(alone, row("a", "old"));
  cluster.isolate(alone);
  const auto write = cluster.open(leader, "Put", row("a", "new"));
  REQUIRE_EQ(cluster.outcome(*write), "");
  cluster.sim.run_for(5s);

  const auto old = cluster.open(alone, "Get", row("a"), stale());
  CHECK_EQ(cluster.outcome(*old), "old");
  CHECK_EQ(cluster.run(alone, "Get", row("a"), stale(old->metadata)), "old");
  CHECK(cluster.run(alone, "Get", row("a"), stale(write->metadata)).starts_with("UNAVAILABLE"));
  CHECK(cluster.get(alone, "a").starts_with("UNAVAILABLE"));
  const auto missing = cluster.open(alone, "Get", row("b"), stale());
  CHECK(cluster.outcome(*missing).starts_with("NOT_FOUND"));
  CHECK_EQ(missing->metadata, old->metadata);

  // The client remembers its position, and finds a member that has reached it.
  Client client(cluster.client.world(), {cluster.address(alone), cluster.address(leader)});
  const auto read = [&client, &cluster] {
    Row response;
    client.call_stale("/features.Rows/Get", row("a").SerializeAsString(), std::nullopt,
                      [&](const rpc::Status& /*status*/, const std::string& bytes) { REQUIRE(response.ParseFromString(bytes)); });
    cluster.wait_until([&] { return !client.is_busy(); });
    return response.value();
  };
  CHECK_EQ(read(), "old");
  cluster.sim.partition({{&cluster[alone].machine}, {&cluster.client}});
  CHECK_EQ(read(), "new");
}

TEST_CASE("a wrong position or a stale write gets an error that says what to do") {
  FeaturesCluster cluster(1);
  cluster.start();
  const auto write = cluster.open(0, "Put", row("a", "1"));
  REQUIRE_EQ(cluster.outcome(*write), "");
  Position position = *parse_position(write->metadata);
  ++position.lineage;
  CHECK_EQ(cluster.run(0, "Get", row("a"), stale(to_text(position))), rpc::to_text(foreign_position()));
  --position.lineage;
  position.index += 1000;
  CHECK_EQ(cluster.run(0, "Get", row("a"), stale(to_text(position))), rpc::to_text(foreign_position()));
  for (const char* const wrong : {"7", "-", "a-", "1-2-3", "g-1", "1-99999999999999999999"}) {
    CHECK(cluster.run(0, "Get", row("a"), stale(wrong)).starts_with("INVALID_ARGUMENT: lockstep: lockstep-position must be"));
  }
  CHECK(cluster.run(0, "Get", row("a"), {std::nullopt, {{"lockstep-stale", "yes"}}}).ends_with("must be `true` or `false`"));
  CHECK(cluster.run(0, "Put", row("a"), stale()).ends_with("Put is a write; call it without lockstep-stale"));
}

}  // namespace
}  // namespace service::testing
