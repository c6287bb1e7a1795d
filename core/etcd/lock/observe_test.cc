#include "core/etcd/lock/observe_operation.h"

#include <doctest/doctest.h>

#include <string>

#include "core/api/kv.pb.h"
#include "core/api/watch.pb.h"
#include "core/etcd/testing/test_stream.h"
#include "io/sim/simulation.h"

namespace etcd {
namespace {

using namespace std::chrono_literals;

constexpr std::string_view kLeaderKey = "post/a";

// A member whose leader of the election proclaims whatever the test wants.
struct FakeServices final : rpc::UnaryHandler, rpc::StreamHandler, rpc::StreamReceiver {
  void handle(rpc::UnaryCall& call, std::string_view /*request*/) override {
    etcdserverpb::RangeResponse response;
    response.add_kvs()->set_key(std::string(kLeaderKey));
    call.respond(response.SerializeAsString());
  }
  rpc::StreamReceiver* open(rpc::StreamCall& call) override {
    watcher = &call;
    return this;
  }
  void on_message(std::string_view /*message*/) override {}
  void on_half_close() override {}
  void on_room() override { ++rooms; }
  void on_cancelled() override { watcher = nullptr; }

  void proclaim(std::size_t bytes) {
    etcdserverpb::WatchResponse response;
    mvccpb::KeyValue& kv = *response.add_events()->mutable_kv();
    kv.set_key(std::string(kLeaderKey));
    kv.set_value(std::string(bytes, 'v'));
    watcher->send(response.SerializeAsString());
  }

  LocalServices local{*this, *this, *this, *this, *this};
  rpc::StreamCall* watcher = nullptr;
  int rooms = 0;
};

// What waits, waits at the watch, which falls back to history.
TEST_CASE("an observer that takes nothing is sent no more than fits, and then all the same everything") {
  constexpr int kProclaimed = 200;
  io::sim::Simulation sim(1);
  FakeServices services;
  node::Pool<ObserveOperation> pool;
  testing::FakeStreamCall client;
  ObserveOperation& operation = pool.take(sim.add_node("m1").world(), services.local, pool);
  operation.start(client);
  rpc::StreamReceiver& receiver = operation;
  receiver.on_message(v3electionpb::LeaderRequest().SerializeAsString());
  sim.run_for(10ms);
  REQUIRE(services.watcher != nullptr);
  for (int i = 0; i < kProclaimed; ++i) {
    services.proclaim(10'000);
    sim.run_for(1ms);
  }
  CHECK_EQ(client.messages, 8);  // the first is the one that led already
  CHECK(client.queued_most < 100'000);
  CHECK(services.watcher->queued_bytes() > 1'900'000);
  services.watcher->want_room();
  sim.run_for(1ms);
  CHECK_EQ(services.rooms, 0);
  client.queued = 0;
  receiver.on_room();
  sim.run_for(10ms);
  CHECK_EQ(client.messages, 1 + kProclaimed);
  CHECK_EQ(services.watcher->queued_bytes(), 0);
  CHECK_EQ(services.rooms, 1);
  receiver.on_cancelled();
  CHECK(services.watcher == nullptr);
}

TEST_CASE("an observer whose watch is overtaken by a compaction hears who leads now, and follows again") {
  io::sim::Simulation sim(1);
  FakeServices services;
  node::Pool<ObserveOperation> pool;
  testing::FakeStreamCall client;
  ObserveOperation& operation = pool.take(sim.add_node("m1").world(), services.local, pool);
  operation.start(client);
  rpc::StreamReceiver& receiver = operation;
  receiver.on_message(v3electionpb::LeaderRequest().SerializeAsString());
  sim.run_for(10ms);
  REQUIRE(services.watcher != nullptr);
  etcdserverpb::WatchResponse overtaken;
  overtaken.set_canceled(true);
  overtaken.set_compact_revision(9);
  services.watcher->send(overtaken.SerializeAsString());
  sim.run_for(10ms);
  CHECK_EQ(client.messages, 2);
  REQUIRE(services.watcher != nullptr);
  services.proclaim(1);
  sim.run_for(10ms);
  CHECK_EQ(client.messages, 3);
  receiver.on_cancelled();
}

}  // namespace
}  // namespace etcd
