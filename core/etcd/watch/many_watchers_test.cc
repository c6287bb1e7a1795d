// More watchers than one turn can handle: they reconnect together, receive the same change, and end with their stream.
#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "core/etcd/testing/test_server.h"
#include "core/etcd/testing/test_watch.h"

namespace etcd {
namespace {

using namespace std::chrono_literals;
using testing::TestServer;
using testing::TestWatch;

std::string watched_key(int i) { return "k" + std::to_string(100'000 + i); }

base::Duration longest_turn_of_watchers(int watchers) {
  TestServer test;
  test.start();
  for (int i = 0; i < 10; ++i) test.put(watched_key(i), "1");
  base::Duration longest{};
  const auto note = [&] {
    longest = std::max(longest, test.member.host().last_turn().spent());
    return false;
  };
  TestWatch watch(*test.channel);
  for (int i = 0; i < watchers; ++i) {
    watch.create(watched_key(i), {}, 2);
    if (i % 200 == 0) test.sim.run_for(1ms);
  }
  test.sim.run_until(note, 5s);
  const auto told = static_cast<std::size_t>(watchers) + 10;
  REQUIRE_EQ(watch.responses.size(), told);
  test.put(watched_key(watchers - 1), "2");
  test.sim.run_until(note, 1s);
  REQUIRE_EQ(watch.responses.size(), told + 1);
  watch.ask_for_progress();
  test.sim.run_until(note, 1s);
  REQUIRE_EQ(watch.responses.size(), told + 2);
  CHECK_EQ(watch.responses.back().watch_id(), -1);
  test.channel.reset();
  test.sim.run_until(note, 5s);
  return longest;
}

// All of them watch the same key, from `start` on.
struct ManyOfOneKey {
  ManyOfOneKey(int watchers, std::int64_t start) {
    test.start();
    for (int i = 0; i < 3; ++i) test.put("k", "0");
    for (int i = 0; i < kStreams; ++i) streams.emplace_back(*test.channel);
    for (int i = 0; i < watchers; ++i) {
      streams[static_cast<std::size_t>(i % kStreams)].create("k", {}, start);
      if (i % 200 == 0) run(1ms);
    }
    run(5s);
  }
  void run(base::Duration duration) {
    test.sim.run_until(
        [&] {
          longest = std::max(longest, test.member.host().last_turn().spent());
          return false;
        },
        duration);
  }
  void put(const std::string& value) {
    etcdserverpb::PutRequest request;
    request.set_key("k");
    request.set_value(value);
    test.channel->unary("/etcdserverpb.KV/Put", request.SerializeAsString(), {}, calls.emplace_back());
  }
  // Checks that each watcher received every revision in [first, last] once, in order.
  void check(std::int64_t first, std::int64_t last, std::size_t watchers) {
    std::size_t seen = 0;
    for (TestWatch& stream : streams) {
      std::map<std::int64_t, std::int64_t> next;
      for (const etcdserverpb::WatchResponse& response : stream.responses) {
        if (response.created()) next.emplace(response.watch_id(), first);
        for (const mvccpb::Event& event : response.events()) REQUIRE_EQ(event.kv().mod_revision(), next.at(response.watch_id())++);
      }
      for (const auto& one : next) REQUIRE_EQ(one.second, last + 1);
      seen += next.size();
    }
    CHECK_EQ(seen, watchers);
  }

  static constexpr int kStreams = 50;
  TestServer test;
  std::deque<TestWatch> streams;
  std::deque<TestServer::Call> calls;
  base::Duration longest{};
};

base::Duration longest_turn_of_one_change(int watchers) {
  ManyOfOneKey many(watchers, 0);
  many.longest = {};
  many.put("1");
  many.run(5ms);
  many.put("2");  // while the first put is being delivered
  while (!many.calls.back().status) many.run(1ms);
  for (TestWatch& stream : many.streams) stream.ask_for_progress();
  many.run(5s);
  many.check(5, 6, static_cast<std::size_t>(watchers));
  for (TestWatch& stream : many.streams) {
    CHECK_EQ(stream.responses.back().watch_id(), -1);
    CHECK_EQ(stream.responses.back().header().revision(), 6);
  }
  return many.longest;
}

}  // namespace

TEST_CASE("no turn is longer when ten times as many watchers come back and go") {
  const base::Duration few = longest_turn_of_watchers(2'000);
  const base::Duration many = longest_turn_of_watchers(20'000);
  CHECK_GT(few, 2ms);  // it takes more than one turn
  CHECK_LE(many, few + few / 10);
  CHECK_LT(many, io::kTurnMax);
}

TEST_CASE("no turn is longer when ten times as many watch the key that changes, and each is notified once") {
  const base::Duration few = longest_turn_of_one_change(2'000);
  const base::Duration many = longest_turn_of_one_change(20'000);
  CHECK_GT(few, 2ms);  // it takes more than one turn
  CHECK_LE(many, few + few / 10);
  CHECK_LT(many, io::kTurnMax);
}

TEST_CASE("changes that come faster than they can be delivered are sent in batches" * doctest::test_suite("slow")) {
  constexpr int kWatchers = 10'000;
  constexpr int kPuts = 100;
  ManyOfOneKey many(kWatchers, 0);
  for (int i = 0; i < kPuts; ++i) {
    many.put(std::to_string(i));
    many.run(3ms);
  }
  many.run(10s);
  many.check(5, 4 + kPuts, kWatchers);
  CHECK_LT(many.longest, io::kTurnMax);
  const TestWatch& stream = many.streams.front();
  CHECK_LT(stream.responses.size(), kWatchers / ManyOfOneKey::kStreams * kPuts / 2);
}

// Each previous value is a row read, and those reads must not all fall into one turn.
TEST_CASE("a watcher with prev_kv receives thousands of deleted keys without a long turn") {
  static constexpr int kKeys = 6'000;
  constexpr int kTxnOperations = 100;
  TestServer test;
  test.start();
  for (int first = 0; first < kKeys; first += kTxnOperations) {
    etcdserverpb::TxnRequest request;
    for (int i = first; i < first + kTxnOperations; ++i) {
      request.add_success()->mutable_request_put()->set_key(watched_key(i));
      request.mutable_success(i - first)->mutable_request_put()->set_value(std::to_string(i));
    }
    REQUIRE_EQ(test.call<etcdserverpb::TxnResponse>("/etcdserverpb.KV/Txn", request).status.code, rpc::StatusCode::ok);
  }
  base::Duration longest{};
  const auto run = [&] {
    const auto note = [&] {
      longest = std::max(longest, test.member.host().last_turn().spent());
      return false;
    };
    test.sim.run_until(note, 3s);
  };
  const auto check = [](const TestWatch& watch) {
    const etcdserverpb::WatchResponse& told = watch.responses.back();
    REQUIRE_EQ(told.events_size(), kKeys);
    for (int i = 0; i < kKeys; ++i) REQUIRE_EQ(told.events(i).prev_kv().value(), std::to_string(i));
  };
  etcdserverpb::WatchRequest wanted = TestWatch::request_of("k", "l");
  wanted.mutable_create_request()->set_prev_kv(true);
  TestWatch watch(*test.channel);
  watch.send(wanted);
  run();
  TestServer::Call erase;
  etcdserverpb::DeleteRangeRequest all;
  all.set_key("k");
  all.set_range_end("l");
  test.channel->unary("/etcdserverpb.KV/DeleteRange", all.SerializeAsString(), {}, erase);
  run();
  REQUIRE(erase.status.has_value());
  check(watch);
  wanted.mutable_create_request()->set_start_revision(2 + kKeys / kTxnOperations);  // and one that catches up from history
  TestWatch late(*test.channel);
  late.send(wanted);
  run();
  check(late);
  CHECK_LT(longest, io::kTurnMax);
}

}  // namespace etcd
