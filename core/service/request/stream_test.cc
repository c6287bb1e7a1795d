// Live queries and cursors, as a stock client and as StreamClient sees them.
#include <string>
#include <vector>

#include "core/service/client/stream_client.h"
#include "core/service/testing/features_cluster.h"

namespace service::testing {
namespace {

TEST_CASE("a live query sends its current response, and then each different one") {
  FeaturesCluster cluster(3);
  cluster.start();
  const auto watch = cluster.open(0, "Watch", row("a"));
  const auto list = cluster.open(1, "List", row("a"));
  cluster.sim.run_for(1s);
  const std::uint64_t index = cluster.status(0).raftindex();
  for (const Row& change : {row("a", "1"), row("a", "1"), row("b", "2"), row("ab", "3"), row("a", "4")}) {
    cluster.put(2, change);
    cluster.sim.run_for(100ms);
  }
  const auto late = cluster.open(0, "Watch", row("a"));
  cluster.sim.run_for(10s);
  CHECK_EQ(watch->values, Texts{"1", "4"});
  CHECK_EQ(late->values, Texts{"4"});
  CHECK_EQ(list->values, Texts{"", "a ", "a ab "});
  CHECK_EQ(cluster.status(0).raftindex(), index + 5);
  CHECK_EQ(cluster.metric(0, "lockstep_service_waiting_calls"), 1);  // both streams share one query

  cluster.put(2, row("a", "secret"));
  CHECK_EQ(cluster.outcome(*watch), "PERMISSION_DENIED: it is secret");
  CHECK_EQ(cluster.outcome(*late), "PERMISSION_DENIED: it is secret");
  CHECK_EQ(cluster.metric(0, "lockstep_service_waiting_calls"), 0);
}

TEST_CASE("a cursor skips, waits and ends, and each message has its position") {
  FeaturesCluster cluster(1);
  cluster.start();
  for (const Row& change : {row("a", "1", "ann"), row("b", "2", "bob"), row("c", "3", "ann")}) cluster.put(0, change);
  const auto feed = cluster.open(0, "Feed", row("", "", "ann"));
  const auto owned = cluster.open(0, "Owned", row("", "", "ann"));
  CHECK_EQ(cluster.outcome(*owned), "3");
  CHECK_EQ(owned->values, Texts{"1", "3"});
  CHECK_EQ(owned->metadata, "key");
  cluster.put(0, row("d", "4", "ann"));
  Row from = row("", "", "ann");
  from.set_position(feed->rows.at(0).position());
  const auto resumed = cluster.open(0, "Feed", from);
  cluster.sim.run_for(1s);
  CHECK_EQ(feed->values, Texts{"1", "3", "4"});
  CHECK_EQ(resumed->values, Texts{"3", "4"});
}

TEST_CASE("a client that stops reading holds little memory, and later gets the newest response and all of a cursor") {
  FeaturesCluster cluster(1);
  cluster.start();
  rpc::ChannelOptions small;
  small.stream_window_bytes = 1000;
  const auto watch = cluster.open(0, "Watch", row("a"), {}, small);
  const auto feed = cluster.open(0, "Feed", row(""), {}, small);
  const auto eager = cluster.open(0, "Watch", row("a"));
  cluster.sim.run_for(1s);
  for (TestStream* const stream : {watch.get(), feed.get()}) stream->channel.pause_receiving(*stream, true);
  const auto value = [](int number) { return std::to_string(number) + std::string(20'000, '.'); };
  for (int i = 0; i < 100; ++i) cluster.put(0, row("a", value(i), "ann"));
  cluster.sim.run_for(1s);
  CHECK_EQ(eager->values.size(), 100);
  const double unread = cluster.metric(0, "lockstep_client_memory_bytes{purpose=\"streams\"}");
  CHECK_GT(unread, 0);
  CHECK_LT(unread, 200'000);
  for (TestStream* const stream : {watch.get(), feed.get()}) stream->channel.pause_receiving(*stream, false);
  cluster.sim.run_for(20s);
  CHECK_LT(watch->values.size(), 10);
  CHECK(watch->values.back() == value(99));
  CHECK(feed->values == eager->values);
}

TEST_CASE("a member ends its streams when it has no leader, falls behind or stops") {
  FeaturesCluster cluster(3);
  cluster.start();
  const std::size_t leader = cluster.leader();
  const std::size_t follower = (leader + 1) % 3;
  const auto stream = cluster.open(follower, "Feed", row(""));
  cluster.sim.run_for(30s);
  REQUIRE_FALSE(stream->end.has_value());
  std::string expected;
  SUBCASE("no leader") {
    cluster.isolate(follower);
    expected = "this member has no leader; try another";
  }
  SUBCASE("a disk that hangs") {
    cluster[follower].machine.disk_faults().hung_per_million = 1'000'000;
    cluster[follower].machine.disk_faults().hung = {600s, 601s};
    cluster.put(leader, row("a", "1", "ann"));
    expected = "try another";
  }
  SUBCASE("a stop") {
    cluster[follower].stop();
    expected = "this member is stopping; try another";
  }
  cluster.wait_until([&] { return stream->end.has_value(); }, 5s);
  CHECK(stream->end->starts_with("UNAVAILABLE"));
  CHECK_MESSAGE(stream->end->ends_with(expected), *stream->end);
}

TEST_CASE("the client resumes a cursor and a live query on another member, also if its member is silent") {
  FeaturesCluster cluster(3);
  cluster.start();
  const std::vector<io::Address> members = {cluster.address(0), cluster.address(1), cluster.address(2)};
  StreamClient feed(cluster.client.world(), members, {"/features.Rows/Feed"}, row(""), Row());
  StreamClient watch(cluster.client.world(), members, {"/features.Rows/Watch"}, row("a"), Row());
  const auto values_of = [](StreamClient& stream) {
    Texts values;
    for (Row message; const std::optional<std::string> bytes = stream.take(); values.push_back(message.value())) {
      REQUIRE(message.ParseFromString(*bytes));
    }
    return values;
  };
  cluster.put(2, row("a", "1", "ann"));
  cluster.sim.run_for(1s);
  cluster[0].crash();
  cluster.sim.run_for(10s);
  cluster.start();
  cluster.put(2, row("a", "2", "ann"));
  cluster.sim.run_for(1s);
  cluster.sim.partition({{&cluster[1].machine}, {&cluster.client}});
  cluster.put(2, row("a", "3", "ann"));
  cluster.sim.run_for(10s);
  CHECK_EQ(values_of(feed), Texts{"1", "2", "3"});
  CHECK_EQ(values_of(watch), Texts{"1", "2", "3"});
}

TEST_CASE("a change that wakes thousands of different queries takes short turns") {
  FeaturesCluster cluster(1);
  cluster.start();
  rpc::Channel channel(cluster.client.world(), cluster.address(0), {}, nullptr);
  struct Counting final : rpc::ClientCall {
    void on_message(std::string_view /*bytes*/) override { ++count; }
    void on_status(const rpc::Status& /*status*/) override {}
    int count = 0;
  };
  std::vector<Counting> streams(6000);
  // They read different ranges, of which all contain the longest key.
  for (std::size_t i = 0; i < streams.size(); ++i) {
    channel.open_stream("/features.Rows/List", {}, streams[i]);
    channel.send(streams[i], counted(std::string(i % 100, 'a'), static_cast<std::uint32_t>(10 + i)).SerializeAsString());
    if (i % 500 == 0) cluster.sim.run_for(100ms);
  }
  cluster.sim.run_for(1s);
  const auto write = cluster.open(0, "Put", row(std::string(100, 'a'), "1"));
  base::Duration longest{};
  const auto note_turn = [&] {
    longest = std::max(longest, cluster[0].machine.host().last_turn().spent());
    return false;
  };
  static_cast<void>(cluster.sim.run_until(note_turn, 2s));
  CHECK(std::all_of(streams.begin(), streams.end(), [](const Counting& stream) { return stream.count == 2; }));
  CHECK_LE(longest, io::kTurnMax);
}

TEST_CASE("a stream without a request, with a malformed one, or beyond the memory limit gets a status") {
  FeaturesCluster cluster(1);
  cluster[0].options.tuning.held_call_bytes = 2000;
  cluster.start();
  for (const char* const path : {"/features.Rows/Feed", "/features.Rows/Watch"}) {
    TestStream empty(cluster.client.world(), cluster.address(0), {});
    empty.channel.open_stream(path, {}, empty);
    empty.channel.half_close(empty);
    CHECK(cluster.outcome(empty).ends_with("the call has no request; send exactly one"));
    const auto malformed = cluster.begin_call(0, path, "\xff\xff");
    CHECK_EQ(cluster.finish<Row>(*malformed).error().message, "lockstep: the request is not a valid features.Row");
  }
  auto first = cluster.open(0, "Feed", row(""));
  cluster.sim.run_for(1s);
  CHECK(cluster.run(0, "Owned", row("")).starts_with("UNAVAILABLE: lockstep: too many calls are waiting"));
  first.reset();
  cluster.sim.run_for(1s);
  CHECK(cluster.run(0, "Owned", row("", "", "ann")).starts_with("OK"));
}

}  // namespace
}  // namespace service::testing
