// Which writes a member accepts while its disk fills up.
#include "core/etcd/request/operations.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>
#include <vector>

#include "core/api/lease.pb.h"
#include "core/etcd/errors.h"
#include "core/etcd/testing/test_server.h"

namespace etcd {

using testing::Answer;
using testing::TestServer;
using namespace std::chrono_literals;

namespace {

// A member on a small disk, with a log and a store to match.
struct SmallDisk {
  SmallDisk() {
    server.config.tuning.log_segment_bytes = 128U << 10U;
    server.config.tuning.store_wal_bytes_max = 512U << 10U;
    server.config.tuning.store_vacuum_pages = 4;
    server.member.disk_faults().capacity_bytes = 4U << 20U;
    server.start();
  }

  // Returns how many puts were accepted before one was refused.
  int fill() {
    for (int count = 0; count < 1000; ++count) {
      const auto answer = server.put("key" + std::to_string(count), std::string(20'000, 'x'));
      if (answer.ok()) continue;
      CHECK(is_refusal(answer.status));
      return count;
    }
    FAIL("the disk never became full");
    return 0;
  }

  static bool is_refusal(const rpc::Status& status) { return status == to_status(ErrorId::no_space); }

  rpc::Status txn(bool with_put) {
    etcdserverpb::TxnRequest request;
    request.add_success()->mutable_request_delete_range()->set_key("nothing");
    if (with_put) request.add_failure()->mutable_request_put()->set_key("key");
    return server.call<etcdserverpb::TxnResponse>("/etcdserverpb.KV/Txn", request).status;
  }
  rpc::Status grant(std::int64_t id) {
    etcdserverpb::LeaseGrantRequest request;
    request.set_id(id);
    request.set_ttl(1000);
    return server.call<etcdserverpb::LeaseGrantResponse>("/etcdserverpb.Lease/LeaseGrant", request).status;
  }
  rpc::Status revoke(std::int64_t id) {
    etcdserverpb::LeaseRevokeRequest request;
    request.set_id(id);
    return server.call<etcdserverpb::LeaseRevokeResponse>("/etcdserverpb.Lease/LeaseRevoke", request).status;
  }
  rpc::Status compact(std::int64_t revision) {
    etcdserverpb::CompactionRequest request;
    request.set_revision(revision);
    request.set_physical(true);
    return server.call<etcdserverpb::CompactionResponse>("/etcdserverpb.KV/Compact", request).status;
  }
  void make_room() {
    const auto erased = server.erase("key", "kez");
    REQUIRE(erased.ok());
    REQUIRE(compact(erased.body.header().revision()).code == rpc::StatusCode::ok);
    server.sim.run_for(10s);
  }
  std::uint64_t failed_for_room() { return server.sim.counters()[io::sim::FaultKind::disk_no_space]; }

  TestServer server;
};

}  // namespace

TEST_CASE("new data is refused before the disk is full, requests that free space are not, and writes then resume") {
  SmallDisk disk;
  REQUIRE(disk.grant(7).code == rpc::StatusCode::ok);
  const int count = disk.fill();
  CHECK_GT(count, 40);
  CHECK_EQ(disk.failed_for_room(), 0);
  CHECK(SmallDisk::is_refusal(disk.txn(true)));
  // A store that refuses data repacks its pages and measures the disk again, which may show a little space.
  for (std::int64_t id = 8; !SmallDisk::is_refusal(disk.grant(id)); ++id) REQUIRE_LT(id, 5000);
  CHECK(disk.txn(false).code == rpc::StatusCode::ok);
  CHECK(disk.revoke(7).code == rpc::StatusCode::ok);
  CHECK(disk.server.get("key0").ok());
  CHECK(disk.server.has_logged("the disk is nearly full"));
  disk.server.crash(io::sim::CrashKind::power_loss);
  disk.server.member.restart();
  disk.server.start();
  CHECK_EQ(disk.server.get("key", "kez").body.count(), count);
  disk.make_room();
  CHECK_GT(disk.fill(), count / 2);
  CHECK_EQ(disk.failed_for_room(), 0);
  disk.server.stop();
}

TEST_CASE("a disk filled by other programs neither stops a member nor prevents its start") {
  SmallDisk disk;
  for (int i = 0; i < 30; ++i) REQUIRE(disk.server.put("key" + std::to_string(i), std::string(20'000, 'x')).ok());
  disk.server.member.disk_faults().is_full = true;
  disk.server.sim.run_for(20s);
  CHECK_FALSE(disk.server.failure.has_value());
  CHECK(disk.server.get("key29").ok());
  disk.server.crash(io::sim::CrashKind::process_kill);
  disk.server.member.restart();
  disk.server.start();
  CHECK_EQ(disk.server.get("key", "kez").body.count(), 30);
  CHECK(SmallDisk::is_refusal(disk.server.put("more", "data").status));
  disk.server.member.disk_faults().is_full = false;
  disk.make_room();
  CHECK(disk.server.put("more", "data").ok());
  disk.server.stop();
}

TEST_CASE("a member that waits for disk space can be stopped") {
  SmallDisk disk;
  disk.server.member.disk_faults().is_full = true;
  for (int i = 0; i < 3; ++i) {
    etcdserverpb::DeleteRangeRequest request;
    request.set_key(std::string(60'000, 'k'));
    static_cast<void>(disk.server.call<etcdserverpb::DeleteRangeResponse>("/etcdserverpb.KV/DeleteRange", request));
  }
  disk.server.stop();
}

TEST_CASE("a flooding connection gets too many requests, and another connection is still served") {
  TestServer server;
  server.config.tuning.unapplied_entries_max = 40;
  server.config.tuning.unmaterialised_bytes_max = 1000;  // the store writes a few before the next are applied
  server.start();
  rpc::Channel flooding(server.client.world(), server.config.listen_client[0], rpc::ChannelOptions(), nullptr);
  std::vector<TestServer::Call> calls(200);
  etcdserverpb::PutRequest request;
  for (std::size_t i = 0; i < calls.size(); ++i) {
    if (i == 100) server.sim.run_for(5ms);
    request.set_key("flood" + std::to_string(i));
    flooding.unary("/etcdserverpb.KV/Put", request.SerializeAsString(), {}, calls[i]);
  }
  REQUIRE(server.sim.run_until([&] { return calls.back().status.has_value(); }, 10s));
  CHECK(*calls.back().status == to_status(ErrorId::request_too_many_requests));
  CHECK_FALSE(calls[99].status.has_value());
  CHECK(server.put("another", "one").ok());
  REQUIRE(server.sim.run_until([&] { return calls[99].status.has_value(); }, 30s));
  CHECK(calls[99].status->code == rpc::StatusCode::ok);
  server.stop();
}

}  // namespace etcd
