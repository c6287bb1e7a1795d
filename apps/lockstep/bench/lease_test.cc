#include "apps/lockstep/bench/lease.h"

#include <doctest/doctest.h>

#include <functional>
#include <map>
#include <memory>
#include <ostream>
#include <string>
#include <vector>

#include "core/api/kv.pb.h"
#include "core/api/lease.pb.h"
#include "core/api/watch.pb.h"
#include "core/rpc/server.h"

using namespace lockstep;

namespace {

template <typename Message>
Message parsed(std::string_view bytes) {
  Message out;
  REQUIRE(out.ParseFromString(std::string(bytes)));
  return out;
}

struct UnaryAnswers final : rpc::UnaryHandler {
  explicit UnaryAnswers(std::function<std::string(std::string_view)> its_answer) : answer(std::move(its_answer)) {}
  void handle(rpc::UnaryCall& call, std::string_view request) override { call.respond(answer(request)); }
  std::function<std::string(std::string_view)> answer;
};

struct StreamAnswers final : rpc::StreamHandler {
  struct Stream final : rpc::StreamReceiver {
    Stream(StreamAnswers& its_owner, rpc::StreamCall& its_call) : owner(its_owner), call(&its_call) {}
    void on_message(std::string_view message) override { call->send(owner.answer(message)); }
    void on_half_close() override {}
    void on_room() override {}
    void on_cancelled() override { call = nullptr; }
    StreamAnswers& owner;
    rpc::StreamCall* call;  // null: it is over
  };
  explicit StreamAnswers(std::function<std::string(std::string_view)> its_answer) : answer(std::move(its_answer)) {}
  rpc::StreamReceiver* open(rpc::StreamCall& call) override {
    streams.push_back(std::make_unique<Stream>(*this, call));
    return streams.back().get();
  }
  std::function<std::string(std::string_view)> answer;
  std::vector<std::unique_ptr<Stream>> streams;
};

// A server in the same loop that knows leases of one second and their keys. All run out that long after the last renewal, or at once.
struct LeaseFixture final {
  explicit LeaseFixture(std::uint64_t leases) : server(std::make_unique<rpc::Server>(world.real().world(), rpc::ServerOptions{})) {
    server->add_unary("/etcdserverpb.Lease/LeaseGrant", grants);
    server->add_unary("/etcdserverpb.Lease/LeaseRevoke", revocations);
    server->add_unary("/etcdserverpb.KV/Put", puts);
    server->add_stream("/etcdserverpb.Lease/LeaseKeepAlive", renewals);
    server->add_stream("/etcdserverpb.Watch/Watch", watches);
    const base::Result<io::Address> listening = server->listen({"127.0.0.1", 0});
    REQUIRE(listening.has_value());
    options.kind = LoadKind::lease;
    options.key_space = leases;
    options.ttl_seconds = 1;
    plan.address = *listening;
    plan.clients = 6;
    plan.connections = 2;
    plan.streams = 3;
    plan.renewals = 2 * leases;
  }

  std::string on_grant(std::string_view request) {
    CHECK_EQ(parsed<etcdserverpb::LeaseGrantRequest>(request).ttl(), 1);
    etcdserverpb::LeaseGrantResponse answer;
    answer.set_id(static_cast<std::int64_t>(700 + keys.size()));
    keys[answer.id()] = "";
    return answer.SerializeAsString();
  }
  std::string on_put(std::string_view request) {
    const auto put = parsed<etcdserverpb::PutRequest>(request);
    keys.at(put.lease()) = put.key();
    return {};
  }
  std::string on_revoke(std::string_view request) {
    CHECK_EQ(keys.count(parsed<etcdserverpb::LeaseRevokeRequest>(request).id()), 1);
    ++revoked_count;
    return {};
  }
  std::string on_renewal(std::string_view request) {
    etcdserverpb::LeaseKeepAliveResponse answer;
    answer.set_id(parsed<etcdserverpb::LeaseKeepAliveRequest>(request).id());
    answer.set_ttl(renewal_count++ == lost_at ? 0 : 1);
    const io::World& its_world = world.real().world();
    if (plan.run_out && renewal_count == plan.renewals) its_world.clock.arm(timer, its_world.clock.now() + stands);
    return answer.SerializeAsString();
  }
  static std::string on_watch(std::string_view request) {
    CHECK(parsed<etcdserverpb::WatchRequest>(request).has_create_request());
    etcdserverpb::WatchResponse created;
    created.set_created(true);
    return created.SerializeAsString();
  }
  void on_timer() {
    for (const auto& lease : keys) {
      if (lease.first == kept) continue;
      etcdserverpb::WatchResponse gone;
      gone.add_events()->mutable_kv()->set_key(lease.second);
      watches.streams.front()->call->send(gone.SerializeAsString());
    }
  }
  base::Result<LeaseResult> run() {
    Load load(options);
    return run_leases(world, load, plan);
  }

  BenchWorld world;
  UnaryAnswers grants{[this](std::string_view request) { return on_grant(request); }};
  UnaryAnswers revocations{[this](std::string_view request) { return on_revoke(request); }};
  UnaryAnswers puts{[this](std::string_view request) { return on_put(request); }};
  StreamAnswers renewals{[this](std::string_view request) { return on_renewal(request); }};
  StreamAnswers watches{on_watch};
  std::unique_ptr<rpc::Server> server;
  LoadOptions options;
  LeasePlan plan;
  std::map<std::int64_t, std::string> keys;  // of each lease; empty: it has none
  std::uint64_t renewal_count = 0;
  std::uint64_t revoked_count = 0;
  std::uint64_t lost_at = UINT64_MAX;  // which renewal is told that its lease is gone
  base::Duration stands = std::chrono::seconds(1);
  std::int64_t kept = 0;  // a lease that does not run out
  io::Timer timer{[this] { on_timer(); }};
};

}  // namespace

TEST_CASE("every lease is granted, renewed in turn and revoked") {
  LeaseFixture fixture(20);
  const base::Result<LeaseResult> result = fixture.run();
  REQUIRE(result.has_value());
  CHECK(result->errors.empty());
  CHECK_EQ(fixture.keys.size(), 20);
  CHECK_EQ(fixture.keys.begin()->second, "");
  CHECK_EQ(result->granted.taken.count(), 20);
  CHECK_EQ(result->renewed.taken.count(), 40);
  CHECK_EQ(fixture.renewals.streams.size(), 3);
  CHECK_EQ(fixture.revoked_count, 20);
  CHECK_EQ(result->last_gone_seconds, 0);
}

TEST_CASE("renewals with a rate are not sent before they are due") {
  LeaseFixture fixture(20);
  fixture.plan.rate = 500;
  const base::Result<LeaseResult> result = fixture.run();
  REQUIRE(result.has_value());
  CHECK_GE(result->renewed.seconds, 39.0 / 500);
}

TEST_CASE("a renewal that comes too late is an error of the run") {
  LeaseFixture fixture(20);
  fixture.lost_at = 30;
  const base::Result<LeaseResult> result = fixture.run();
  REQUIRE(result.has_value());
  CHECK_EQ(result->errors.at("a lease expired before it was renewed"), 1);
}

TEST_CASE("leases that run out before all have been renewed tell nothing about running out") {
  LeaseFixture fixture(20);
  fixture.plan.with_keys = fixture.plan.run_out = true;
  fixture.lost_at = 30;
  const base::Result<LeaseResult> result = fixture.run();
  REQUIRE_FALSE(result.has_value());
  CHECK(result.error().detail.find("longer --ttl") != std::string::npos);
}

TEST_CASE("leases that nobody renews are waited for, and are neither early nor there for ever") {
  LeaseFixture fixture(10);
  fixture.plan.with_keys = fixture.plan.run_out = true;
  fixture.plan.stall_timeout = std::chrono::milliseconds(300);  // less than a TTL: nothing happens for longer
  SUBCASE("in time") {
    const base::Result<LeaseResult> result = fixture.run();
    REQUIRE(result.has_value());
    CHECK(result->errors.empty());
    CHECK_GE(result->first_gone_seconds, 0.9);
    CHECK_GE(result->last_gone_seconds, result->first_gone_seconds);
    CHECK_EQ(result->overdue.count(), 10);
    CHECK_EQ(fixture.revoked_count, 0);
  }
  SUBCASE("early") {
    fixture.stands = std::chrono::milliseconds(10);
    const base::Result<LeaseResult> result = fixture.run();
    REQUIRE(result.has_value());
    CHECK_EQ(result->errors.at("a lease expired before the end of its TTL"), 10);
  }
  SUBCASE("never") {
    fixture.kept = 705;
    const base::Result<LeaseResult> result = fixture.run();
    REQUIRE(result.has_value());
    CHECK_EQ(result->errors.size(), 1);
    CHECK_EQ(result->errors.at("a lease did not expire"), 1);
  }
}
