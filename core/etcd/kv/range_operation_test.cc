#include "core/etcd/kv/range_operation.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/etcd/testing/test_server.h"

namespace etcd {
namespace {

using etcdserverpb::RangeRequest;
using etcdserverpb::RangeResponse;
using testing::TestServer;
using namespace std::chrono_literals;

RangeRequest one_key(std::string key) {
  RangeRequest request;
  request.set_key(std::move(key));
  return request;
}

RangeRequest all(bool count_only, std::int64_t limit = 0) {
  RangeRequest request = one_key(std::string(1, '\0'));
  request.set_range_end(std::string(1, '\0'));
  request.set_count_only(count_only);
  request.set_limit(limit);
  return request;
}

// A filter makes it look at every key, and lets none pass.
RangeRequest slow_count() {
  RangeRequest request = all(false);
  request.set_max_mod_revision(1);
  return request;
}

// Ranges that one client sends together, on its own connection.
class Crowd {
 public:
  explicit Crowd(TestServer& test)
      : test_(test),
        channel_(std::make_unique<rpc::Channel>(test.client.world(), test.config.listen_client[0], rpc::ChannelOptions(), nullptr)) {}

  void send(const RangeRequest& request) {
    calls.emplace_back(*this);
    channel_->unary("/etcdserverpb.KV/Range", request.SerializeAsString(), {}, calls.back());
  }
  void cancel(std::size_t i) {
    channel_->cancel(calls[i]);
    calls[i].is_cancelled = true;
  }
  void disconnect() { channel_.reset(); }
  bool is_answered() const { return answered.size() == calls.size(); }
  // Runs until all are answered. Returns the server's longest turn.
  base::Duration wait() {
    base::Duration longest{};
    while (!is_answered()) {
      REQUIRE(test_.sim.step());
      longest = std::max(longest, test_.member.host().last_turn().spent());
    }
    return longest;
  }

  struct Call final : rpc::ClientCall {
    explicit Call(Crowd& in) : crowd(in) {}
    void on_message(std::string_view bytes) override { REQUIRE(response.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))); }
    void on_status(const rpc::Status& with) override {
      status = with;
      crowd.answered.push_back(this);
    }
    Crowd& crowd;
    RangeResponse response;
    std::optional<rpc::Status> status;
    bool is_cancelled = false;
  };
  std::vector<const Call*> answered;  // in this order
  std::deque<Call> calls;

 private:
  TestServer& test_;
  std::unique_ptr<rpc::Channel> channel_;
};

std::string key_of(int i) { return "k" + std::to_string(100'000 + i); }

void put_keys(TestServer& test, int count) {
  constexpr int kAtOnce = 500;
  test.config.max_txn_ops = kAtOnce;
  test.start();
  for (int i = 0; i < count;) {
    etcdserverpb::TxnRequest request;
    for (int j = 0; j < kAtOnce; ++j, ++i) {
      etcdserverpb::PutRequest& put = *request.add_success()->mutable_request_put();
      put.set_key(key_of(i));
      put.set_value("value");
    }
    REQUIRE(test.call<etcdserverpb::TxnResponse>("/etcdserverpb.KV/Txn", request).ok());
  }
  test.sim.run_for(1s);
}

base::Duration longest_turn_with(int keys) {
  TestServer test;
  put_keys(test, keys);
  Crowd crowd(test);
  for (int i = 0; i < 2000; ++i) {
    RangeRequest request = i % 10 == 0 ? all(true) : i % 10 == 1 ? all(false, 50) : one_key(key_of(i % 500));
    request.set_serializable(i % 3 == 0);
    crowd.send(request);
  }
  const base::Duration longest = crowd.wait();
  for (const Crowd::Call& call : crowd.calls) REQUIRE_EQ(call.status->message, "");
  CHECK_EQ(crowd.calls[0].response.count(), keys);
  CHECK_EQ(crowd.calls[1].response.count(), keys);
  CHECK_EQ(crowd.calls[1].response.kvs_size(), 50);
  CHECK_EQ(crowd.calls[2].response.kvs_size(), 1);
  return longest;
}

TEST_CASE("two thousand ranges at once make no long turn, however many keys there are") {
  const base::Duration few = longest_turn_with(500);
  const base::Duration many = longest_turn_with(5000);
  CHECK_GT(few, 2ms);
  CHECK_LT(few, io::kTurnMax / 2);
  CHECK_LT(many, io::kTurnMax / 2);
}

TEST_CASE("a count takes hardly longer beside a client that has five hundred of them under way") {
  TestServer test;
  test.config.tuning.range_slice_keys = 500;
  put_keys(test, 5000);
  Crowd one(test);
  Crowd many(test);
  const auto time_of_one = [&] {
    const io::sim::VirtualTime before = test.sim.now();
    one.send(slow_count());
    one.wait();
    return test.sim.now() - before;
  };
  time_of_one();  // it has connected
  const base::Duration alone = time_of_one();
  for (int i = 0; i < 500; ++i) many.send(slow_count());
  test.sim.run_for(5ms);
  CHECK_LT(time_of_one(), alone + 15ms);  // all of them take 220 ms
  test.sim.run_for(30ms);                 // all have begun
  CHECK_LT(time_of_one(), alone + 15ms);
  CHECK_LT(many.answered.size(), 250);
  many.wait();
}

TEST_CASE("queued ranges are answered in FIFO order") {
  TestServer test;
  put_keys(test, 500);
  Crowd crowd(test);
  for (int i = 0; i < 1500; ++i) crowd.send(one_key(key_of(i % 500)));
  crowd.wait();
  for (std::size_t i = 0; i < crowd.calls.size(); ++i) REQUIRE_EQ(crowd.answered[i], &crowd.calls[i]);
}

TEST_CASE("a range may be cancelled while it waits for its turn, and others are answered") {
  TestServer test;
  put_keys(test, 5000);
  Crowd crowd(test);
  Crowd gone(test);
  for (int i = 0; i < 300; ++i) {
    crowd.send(slow_count());
    gone.send(slow_count());
  }
  test.sim.run_for(10ms);
  REQUIRE_FALSE(crowd.is_answered());
  for (std::size_t i = 1; i < 300; i += 2) crowd.cancel(i);
  gone.disconnect();
  REQUIRE(test.sim.run_until(
      [&] {
        return std::all_of(crowd.calls.begin(), crowd.calls.end(),
                           [](const Crowd::Call& call) { return call.status || call.is_cancelled; });
      },
      10s));
  CHECK_EQ(test.range(slow_count()).body.count(), 5000);
  test.stop();
}

TEST_CASE("a queued range reads the revision that is current when it starts") {
  TestServer test;
  put_keys(test, 5000);
  Crowd crowd(test);
  for (int i = 0; i < 500; ++i) crowd.send(slow_count());
  crowd.send(one_key(key_of(1)));
  RangeRequest named = one_key(key_of(1));
  named.set_revision(5);
  crowd.send(named);
  test.sim.run_for(5ms);
  const std::int64_t revision = test.put(key_of(1), "later").body.header().revision();
  etcdserverpb::CompactionRequest compaction;
  compaction.set_revision(revision);
  REQUIRE(test.call<etcdserverpb::CompactionResponse>("/etcdserverpb.KV/Compact", compaction).ok());
  REQUIRE_FALSE(crowd.calls[500].status.has_value());
  crowd.wait();
  REQUIRE_EQ(crowd.calls[500].status->message, "");
  CHECK_EQ(crowd.calls[500].response.kvs(0).value(), "later");
  CHECK_EQ(crowd.calls[500].response.header().revision(), revision);
  CHECK_EQ(crowd.calls[501].status->message, "etcdserver: mvcc: required revision has been compacted");
}

}  // namespace
}  // namespace etcd
