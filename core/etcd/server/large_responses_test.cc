// Small requests for much data, at a member with a memory limit.
#include <doctest/doctest.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/api/lease.pb.h"
#include "core/etcd/errors.h"
#include "core/etcd/testing/test_server.h"
#include "core/etcd/testing/test_watch.h"

namespace etcd {
namespace {

using namespace std::chrono_literals;
using testing::TestServer;

constexpr std::size_t kLargeValueBytes = 1'000'000;

void start_with_large_values(TestServer& test, int keys, std::uint64_t memory_limit_mib = 64) {
  test.config.memory_limit_bytes = memory_limit_mib << 20U;
  test.start();
  for (int i = 0; i < keys; ++i) REQUIRE(test.put("k" + std::to_string(i), std::string(kLargeValueBytes, 'v')).ok());
}

etcdserverpb::TxnRequest repeated_reads(int count, bool writes) {
  etcdserverpb::TxnRequest txn;
  for (int i = 0; i < count; ++i) txn.add_success()->mutable_request_range()->set_key("k0");
  if (writes) txn.add_success()->mutable_request_put()->set_key("p");
  return txn;
}

// Sends the request eight times at once. Returns how many succeeded; the others must fail with `failure`.
int call_eight_times(TestServer& test, std::string_view path, const std::string& request, ErrorId failure) {
  std::array<TestServer::Call, 8> calls;
  for (TestServer::Call& call : calls) test.channel->unary(path, request, {}, call);
  int succeeded = 0;
  for (TestServer::Call& call : calls) {
    REQUIRE(test.sim.run_until([&] { return call.status.has_value(); }, 60s));
    if (call.status->code == rpc::StatusCode::ok) ++succeeded;
    else CHECK_EQ(call.status->message, wire_error(failure).text);
  }
  return succeeded;
}

void watch_with_previous(testing::TestWatch& watch, std::int64_t start) {
  etcdserverpb::WatchRequest request = testing::TestWatch::request_of("k", "l", start);
  request.mutable_create_request()->set_prev_kv(true);
  watch.send(request);
}

TEST_CASE("a transaction that reads one large key many times is refused") {
  TestServer test;
  start_with_large_values(test, 1);
  for (const bool writes : {false, true}) {
    const auto answer = test.call<etcdserverpb::TxnResponse>("/etcdserverpb.KV/Txn", repeated_reads(127, writes));
    CHECK(answer.status == to_status(ErrorId::response_too_large));
  }
  CHECK_EQ(test.get("p").body.count(), 0);
}

TEST_CASE("large responses to reads wait for memory, and those to writes are dropped without it") {
  TestServer test;
  start_with_large_values(test, 1);
  CHECK_EQ(call_eight_times(test, "/etcdserverpb.KV/Txn", repeated_reads(5, false).SerializeAsString(), ErrorId::timeout), 8);
  CHECK(test.sim.run_until([&] { return test.has_logged("memory limit reached"); }, 5s));
  const int sent = call_eight_times(test, "/etcdserverpb.KV/Txn", repeated_reads(5, true).SerializeAsString(), ErrorId::response_dropped);
  CHECK(sent > 0);
  CHECK(sent < 8);
  CHECK_EQ(test.get("p").body.kvs(0).version(), 8);
}

TEST_CASE("long lists of the keys of a lease wait for memory") {
  TestServer test;
  start_with_large_values(test, 0);
  etcdserverpb::LeaseGrantRequest grant;
  grant.set_id(7);
  grant.set_ttl(1000);
  REQUIRE(test.call<etcdserverpb::LeaseGrantResponse>("/etcdserverpb.Lease/LeaseGrant", grant).ok());
  for (char letter = 'a'; letter < 'e'; ++letter) {
    etcdserverpb::PutRequest put;
    put.set_key(std::string(kLargeValueBytes, letter));
    put.set_lease(7);
    REQUIRE(test.call<etcdserverpb::PutResponse>("/etcdserverpb.KV/Put", put).ok());
  }
  etcdserverpb::LeaseTimeToLiveRequest request;
  request.set_id(7);
  request.set_keys(true);
  CHECK_EQ(call_eight_times(test, "/etcdserverpb.Lease/LeaseTimeToLive", request.SerializeAsString(), ErrorId::timeout), 8);
  CHECK(test.sim.run_until([&] { return test.has_logged("memory limit reached"); }, 5s));
}

TEST_CASE("a watcher that catches up with prev_kv gets large previous values in several responses") {
  constexpr int kKeys = 12;
  TestServer test;
  start_with_large_values(test, kKeys);
  for (int i = 0; i < kKeys; ++i) REQUIRE(test.erase("k" + std::to_string(i), "").ok());
  testing::TestWatch watch(*test.channel);
  watch_with_previous(watch, kKeys + 2);
  test.sim.run_for(5s);
  std::int64_t next = kKeys + 2;
  for (const etcdserverpb::WatchResponse& response : watch.responses) {
    CHECK(response.events_size() <= 9);
    for (const mvccpb::Event& event : response.events()) {
      CHECK_EQ(event.kv().mod_revision(), next++);
      CHECK_EQ(event.prev_kv().value().size(), kLargeValueBytes);
    }
  }
  CHECK_EQ(next, 2 * kKeys + 2);
}

TEST_CASE("a watcher is cancelled as compacted when one revision with prev_kv exceeds the limit") {
  TestServer test;
  test.config.tuning.limits.write_response_bytes = 1;  // leaves a quarter of the memory limit
  start_with_large_values(test, 3, 8);
  testing::TestWatch current(*test.channel);
  watch_with_previous(current, 0);
  test.sim.run_for(1s);
  const std::int64_t revision = test.erase("k", "l").body.header().revision();
  testing::TestWatch late(*test.channel);
  watch_with_previous(late, revision);
  test.sim.run_for(5s);
  for (const testing::TestWatch* const watch : {&current, &late}) {
    REQUIRE_EQ(watch->responses.size(), 2);
    CHECK_EQ(watch->responses[1].compact_revision(), revision + 1);
  }
}

}  // namespace
}  // namespace etcd
