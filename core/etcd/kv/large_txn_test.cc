// Transactions with very many operations behave like small ones, and cause no long turn.
#include "core/etcd/kv/large_txn.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <string>

#include "core/etcd/errors.h"
#include "core/etcd/testing/test_server.h"
#include "core/etcd/txn_decoder.h"

namespace etcd {
namespace {

using etcdserverpb::TxnRequest;
using testing::TestServer;
using namespace std::chrono_literals;

std::string nested_key(int i) { return "k" + std::to_string(100'000 + i); }

constexpr int kGroup = 60;  // so that as many groups as that are within --max-txn-ops

// Each nested transaction has kGroup puts, and kGroup reads in the branch that is not taken.
TxnRequest txn_with(int groups) {
  TxnRequest request;
  for (int group = 0; group < groups; ++group) {
    TxnRequest& nested = *request.add_success()->mutable_request_txn();
    for (int i = 0; i < kGroup; ++i) {
      nested.add_success()->mutable_request_put()->set_key(nested_key(group * kGroup + i));
      nested.add_failure()->mutable_request_range()->set_key("other");
    }
  }
  return request;
}

struct LargeTxnFixture {
  LargeTxnFixture() { test.start(); }
  void send(const TxnRequest& request) {
    const std::string bytes = request.SerializeAsString();
    REQUIRE(TxnDecoder::is_large(bytes));
    test.channel->unary("/etcdserverpb.KV/Txn", bytes, {}, call);
  }
  void run(base::Duration duration) {
    const auto note = [&] {
      longest = std::max(longest, test.member.host().last_turn().spent());
      return call.status.has_value();
    };
    test.sim.run_until(note, duration);
  }

  TestServer test;
  TestServer::Call call;
  base::Duration longest{};
};

}  // namespace

TEST_CASE("thousands of nested operations are applied without a long turn") {
  LargeTxnFixture f;
  f.send(txn_with(kGroup));
  f.run(30s);
  REQUIRE(f.call.status.has_value());
  CHECK_EQ(rpc::to_text(*f.call.status), rpc::to_text(rpc::Status()));
  etcdserverpb::TxnResponse response;
  REQUIRE(response.ParseFromString(f.call.message));
  REQUIRE_EQ(response.responses_size(), kGroup);
  CHECK_EQ(response.responses(kGroup - 1).response_txn().responses_size(), kGroup);
  CHECK_LT(f.longest, io::kTurnMax);
  const auto found = f.test.get("k", "l");
  REQUIRE_EQ(found.body.count(), kGroup * kGroup);
  CHECK_EQ(found.body.kvs(kGroup * kGroup - 1).mod_revision(), 2);
}

TEST_CASE("validation errors are found in a large transaction too") {
  struct Case {
    const char* name;
    void (*spoil)(TxnRequest& request);
    ErrorId refused;
  };
  const Case cases[] = {
      {"a key twice", [](TxnRequest& request) { request.add_success()->mutable_request_put()->set_key(nested_key(777)); },
       ErrorId::duplicate_key},
      {"no key", [](TxnRequest& request) { request.add_failure()->mutable_request_put(); }, ErrorId::empty_key},
      {"too many",
       [](TxnRequest& request) {
         while (request.failure_size() < 129) request.add_failure()->mutable_request_range()->set_key("a");
       },
       ErrorId::too_many_ops},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    LargeTxnFixture f;
    TxnRequest request = txn_with(20);
    c.spoil(request);
    f.send(request);
    f.run(30s);
    REQUIRE(f.call.status.has_value());
    CHECK_EQ(rpc::to_text(*f.call.status), rpc::to_text(to_status(c.refused)));
  }
}

TEST_CASE("when too many large transactions wait the next ones are refused, and may be sent again") {
  LargeTxnFixture f;
  const std::string bytes = txn_with(20).SerializeAsString();
  std::deque<TestServer::Call> calls(100);
  for (TestServer::Call& call : calls) f.test.channel->unary("/etcdserverpb.KV/Txn", bytes, {}, call);
  REQUIRE(f.test.sim.run_until(
      [&] { return std::all_of(calls.begin(), calls.end(), [](const auto& call) { return call.status.has_value(); }); }, 30s));
  const std::string refused = rpc::to_text(to_status(ErrorId::request_too_many_requests));
  const auto is_refused = [&refused](const TestServer::Call& call) { return rpc::to_text(*call.status) == refused; };
  const auto is_done = [](const TestServer::Call& call) { return call.status->code == rpc::StatusCode::ok; };
  CHECK_GE(std::count_if(calls.begin(), calls.end(), is_done), 64);
  CHECK_EQ(std::count_if(calls.begin(), calls.end(), is_done) + std::count_if(calls.begin(), calls.end(), is_refused), 100);
  f.send(txn_with(20));
  f.run(30s);
  CHECK_EQ(rpc::to_text(*f.call.status), rpc::to_text(rpc::Status()));
}

TEST_CASE("a large transaction is applied whole or not at all if its client leaves, or its member stops, while it is checked") {
  LargeTxnFixture f;
  f.send(txn_with(kGroup));
  f.run(2ms);
  f.test.channel.reset();
  f.test.sim.run_for(1s);
  f.test.connect();
  TestServer::Call other;
  f.test.channel->unary("/etcdserverpb.KV/Txn", txn_with(kGroup).SerializeAsString(), {}, other);
  f.test.sim.run_for(1ms);
  REQUIRE_FALSE(other.status.has_value());
  f.test.stop();
  f.test.start();

  const auto before = f.test.get("k", "l");
  const std::int64_t applied = before.body.header().revision() - 1;  // each transaction writes the same keys
  CHECK_LE(applied, 2);
  CHECK_EQ(before.body.count(), applied == 0 ? 0 : kGroup * kGroup);
  for (const mvccpb::KeyValue& kv : before.body.kvs()) REQUIRE_EQ(kv.version(), applied);

  // The member still takes large transactions.
  f.call.status.reset();
  f.send(txn_with(kGroup));
  f.run(30s);
  REQUIRE(f.call.status.has_value());
  CHECK_EQ(rpc::to_text(*f.call.status), rpc::to_text(rpc::Status()));
  CHECK_EQ(f.test.get(nested_key(0)).body.kvs(0).version(), applied + 1);
}

}  // namespace etcd
