// Defragment returns free pages to the file system while reads and writes continue.
#include "core/etcd/maintenance/defragment_operation.h"

#include <doctest/doctest.h>

#include <string>

#include "core/api/maintenance.pb.h"
#include "core/etcd/testing/test_server.h"

namespace etcd {

using testing::TestServer;
using namespace std::chrono_literals;

namespace {

struct DefragmentServer {
  DefragmentServer() {
    server.config.tuning.store_vacuum_pages = 16;
    server.config.tuning.store_vacuum_delay = 1h;
    server.start();
    for (int i = 0; i < 200; ++i) REQUIRE(server.put("key" + std::to_string(i), std::string(20'000, 'x')).ok());
    server.sim.run_for(1s);  // until all of it is in the files
  }
  etcdserverpb::StatusResponse status() {
    return server.call<etcdserverpb::StatusResponse>("/etcdserverpb.Maintenance/Status", etcdserverpb::StatusRequest()).body;
  }
  void compact(std::int64_t revision) {
    etcdserverpb::CompactionRequest request;
    request.set_revision(revision);
    REQUIRE(server.call<etcdserverpb::CompactionResponse>("/etcdserverpb.KV/Compact", request).ok());
  }
  bool defragment() {
    return server.call<etcdserverpb::DefragmentResponse>("/etcdserverpb.Maintenance/Defragment", etcdserverpb::DefragmentRequest()).ok();
  }

  TestServer server;
};

}  // namespace

TEST_CASE("defragment waits for what was compacted, and gives all of it back") {
  DefragmentServer test;
  const auto erased = test.server.erase("key", "kez");
  const std::int64_t before = test.status().dbsize();
  CHECK_GT(before, 4'000'000);
  test.compact(erased.body.header().revision());
  const base::Instant asked = test.server.client.world().clock.now();
  CHECK(test.defragment());
  CHECK_LT(test.server.client.world().clock.now() - asked, 5s);
  const etcdserverpb::StatusResponse after = test.status();
  CHECK_LT(after.dbsize(), 200'000);
  CHECK_EQ(after.dbsize(), after.dbsizeinuse());
  CHECK(test.server.has_logged("starting defragment"));
  CHECK(test.server.has_logged("finished defragment"));
  CHECK(test.defragment());  // nothing to do
  CHECK_EQ(test.status().dbsize(), after.dbsize());
  test.server.stop();
}

TEST_CASE("defragment fails while a full disk keeps it from freeing anything") {
  DefragmentServer test;
  std::int64_t revision = 0;
  for (int i = 0; i < 200; i += 4) revision = test.server.put("key" + std::to_string(i), "small").body.header().revision();
  test.compact(revision);
  test.server.sim.run_for(10s);
  const std::int64_t before = test.status().dbsize();
  test.server.member.disk_faults().is_full = true;
  CHECK_FALSE(test.defragment());
  CHECK(test.server.has_logged("failed to defragment"));
  CHECK_EQ(test.status().dbsize(), before);
  test.server.member.disk_faults().is_full = false;  // as the error advises
  CHECK(test.defragment());
  CHECK_LT(test.status().dbsize(), before - 500'000);
  test.server.stop();
}

TEST_CASE("defragment is answered in time when the disk does not keep up, and writes go on meanwhile") {
  DefragmentServer test;
  const auto erased = test.server.erase("key", "kez");
  test.compact(erased.body.header().revision());
  test.server.member.disk_faults().sync = {300ms, 400ms};
  TestServer::Call first;
  TestServer::Call second;
  test.server.channel->unary("/etcdserverpb.Maintenance/Defragment", {}, {}, first);
  test.server.channel->unary("/etcdserverpb.Maintenance/Defragment", {}, {}, second);
  CHECK(test.server.put("key", "value").ok());
  CHECK_FALSE(first.status.has_value());
  REQUIRE(test.server.sim.run_until([&] { return first.status && second.status; }, 5s));
  CHECK(first.status->code == rpc::StatusCode::ok);
  CHECK(second.status->code == rpc::StatusCode::ok);
  test.server.stop();
}

}  // namespace etcd
