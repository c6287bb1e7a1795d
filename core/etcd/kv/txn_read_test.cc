// Transactions that only read, in slices.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "core/etcd/testing/test_server.h"
#include "core/etcd/testing/txn_texts.h"

namespace etcd {
namespace {

using namespace std::chrono_literals;
using etcdserverpb::TxnRequest;
using etcdserverpb::TxnResponse;
using testing::TestServer;
using testing::txn_of;

constexpr std::string_view kTxn = "/etcdserverpb.KV/Txn";

std::string answer_of(const TestServer::Call& call) {
  REQUIRE(call.status.has_value());
  if (call.status->code != rpc::StatusCode::ok) return call.status->message;
  TxnResponse response;
  REQUIRE(response.ParseFromString(call.message));
  return testing::text_of(response);
}

void put_some(TestServer& test, int count) {
  for (int i = 0; i < count; ++i) test.put("k" + std::to_string(1000 + i), std::to_string(i % 10));
}

void compact_at(TestServer& test, std::int64_t revision) {
  etcdserverpb::CompactionRequest compaction;
  compaction.set_revision(revision);
  CHECK(test.call<etcdserverpb::CompactionResponse>("/etcdserverpb.KV/Compact", compaction).ok());
}

TEST_CASE("a transaction of many slices sees one revision, and gives the same response as in one slice") {
  constexpr std::string_view kTexts[] = {
      "? v(k..z)>0 val(k..z)!=x : get k..z, get k1003, get k1010..k1020 order=2 : get nothing",
      "? val(k..z)!=7 : get k : get k..z by=4 limit=5, get k..z count, get k..z, get a..b",
      "? c(k..z)>1 v(k..z)>0 m(k..z)>1 m(nothing)=0 lease(k..z)=0",
  };
  for (const std::string_view text : kTexts) {
    CAPTURE(text);
    TestServer test;
    test.start();
    put_some(test, 40);
    const auto at_once = test.call<TxnResponse>(kTxn, txn_of(text));
    REQUIRE(at_once.ok());
    const std::string expected = testing::text_of(at_once.body);
    test.stop();
    test.config.tuning.slice_steps_max = 1;
    test.start();
    test.member.faults().turn_cost = 1ms;
    TestServer::Call slow;
    test.channel->unary(kTxn, txn_of(text).SerializeAsString(), {}, slow);
    CHECK(test.put("k1000", "x").ok());  // while it is read
    CHECK(test.erase("k1010", "k1030").ok());
    CHECK(!slow.status.has_value());
    REQUIRE(test.sim.run_until([&] { return slow.status.has_value(); }, 10s));
    CHECK_EQ(answer_of(slow), expected);
  }
}

TEST_CASE("a transaction restarts when a compaction overtakes it, and may then fail as compacted") {
  TestServer test;
  test.config.tuning.slice_steps_max = 1;
  test.start();
  put_some(test, 40);
  test.member.faults().turn_cost = 1ms;
  TestServer::Call newest;
  TestServer::Call named;
  TestServer::Call otherwise;  // after the restart it takes a branch without that revision
  test.channel->unary(kTxn, txn_of("? v(k..z)>0 : get k..z count").SerializeAsString(), {}, newest);
  test.channel->unary(kTxn, txn_of("? v(k..z)>0 : get k..z rev=41").SerializeAsString(), {}, named);
  test.channel->unary(kTxn, txn_of("? v(k..z)=1 : get k..z rev=41 : get k1000").SerializeAsString(), {}, otherwise);
  compact_at(test, test.put("k1000", "new").body.header().revision());
  CHECK(!newest.status.has_value());
  REQUIRE(test.sim.run_until([&] { return newest.status && named.status && otherwise.status; }, 10s));
  CHECK_EQ(answer_of(newest), "then@42 get@42:40()");
  CHECK_EQ(answer_of(named), "etcdserver: mvcc: required revision has been compacted");
  CHECK_EQ(answer_of(otherwise), "else@42 get@42:1(k1000=new@2/42v2)");
}

TEST_CASE("clients that go away stop their transactions, at whatever turn") {
  TestServer test;
  test.config.tuning.slice_steps_max = 1;
  test.start();
  put_some(test, 20);
  const std::string request = txn_of("? v(k..z)>0 : get k..z, get k..z").SerializeAsString();
  for (int steps = 0; steps < 40; ++steps) {
    std::vector<TestServer::Call> calls(3);
    for (TestServer::Call& call : calls) test.channel->unary(kTxn, request, {}, call);
    for (int i = 0; i < steps; ++i) test.sim.step();
    test.channel->cancel(calls[static_cast<std::size_t>(steps % 3)]);
    test.channel->cancel(calls[0]);
    test.channel.reset();
    test.connect();
  }
  CHECK(test.put("k", "v").ok());
}

// A turn takes as long with a million keys as with nine hundred.
TEST_CASE("however much a transaction reads, no turn is longer") {
  const auto longest_turn = [](int count) {
    TestServer test;
    test.start();
    TxnRequest puts;
    for (int i = 0; i < count; ++i) {
      etcdserverpb::PutRequest& put = *puts.add_success()->mutable_request_put();
      put.set_key("k" + std::to_string(1000 + i));
      if (puts.success_size() < 100) continue;
      CHECK(test.call<TxnResponse>(kTxn, puts).ok());
      puts.Clear();
    }
    test.sim.run_for(10s);  // all rows are in the store's files
    TestServer::Call call;
    test.channel->unary(kTxn, txn_of("? val(k..z)= : get k..z, get k..z by=4").SerializeAsString(), {}, call);
    base::Duration longest{};
    REQUIRE(test.sim.run_until(
        [&] {
          longest = std::max(longest, test.member.host().last_turn().spent());
          return call.status.has_value();
        },
        100s));
    CHECK_EQ(call.status->code, rpc::StatusCode::ok);
    return longest;
  };
  const base::Duration of_some = longest_turn(900);
  CHECK_GT(of_some, 2ms);
  CHECK_LT(of_some, 6ms);
  CHECK_LE(longest_turn(9000), of_some + 1ms);
}

}  // namespace
}  // namespace etcd
