#include "core/node/maintenance/snapshot_operation.h"

#include <doctest/doctest.h>

#include <chrono>
#include <initializer_list>
#include <memory>
#include <string>
#include <vector>

#include "core/etcd/testing/test_auth.h"
#include "core/etcd/testing/test_cluster.h"
#include "core/etcd/testing/test_server.h"
#include "core/node/backup/sha256.h"
#include "storage/bbolt/test_walk.h"

namespace etcd {

using namespace std::chrono_literals;
using bbolt::testing::Buckets;
using bbolt::testing::Walk;
using testing::TestAuth;
using testing::TestServer;

namespace {

constexpr std::string_view kSnapshotPath = "/etcdserverpb.Maintenance/Snapshot";

// A client that saves a snapshot.
struct Saving final : rpc::ClientCall {
  void on_message(std::string_view bytes) override {
    etcdserverpb::SnapshotResponse message;
    REQUIRE(message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())));
    CHECK_FALSE(message.has_header());
    CHECK(message.version() == "3.7.0");
    file += message.blob();
    remaining.push_back(message.remaining_bytes());
    blobs.push_back(message.blob().size());
  }
  void on_status(const rpc::Status& with) override { status = with; }

  void begin(TestServer& test, const std::string& token = {}) {
    rpc::CallOptions options;
    if (!token.empty()) options.metadata.emplace_back("token", token);
    test.channel->open_stream(kSnapshotPath, options, *this);
    test.channel->send(*this, "");
    test.channel->half_close(*this);
  }
  rpc::Status end(TestServer& test, base::Duration at_most = 60s) {
    REQUIRE(test.sim.run_until([&] { return status.has_value(); }, at_most));
    return *status;
  }

  std::string file;
  std::vector<std::uint64_t> remaining;
  std::vector<std::size_t> blobs;
  std::optional<rpc::Status> status;
};

void fill_keys(TestServer& test, int keys, std::size_t bytes) {
  for (int i = 0; i < keys; ++i) REQUIRE(test.put("k" + std::to_string(i), std::string(bytes, 'v')).ok());
}

std::uint32_t hash_of(TestServer& test) {
  const auto answer = test.call<etcdserverpb::HashResponse>("/etcdserverpb.Maintenance/Hash", etcdserverpb::HashRequest());
  REQUIRE_MESSAGE(answer.ok(), answer.status.message);
  return answer.body.hash();
}

}  // namespace

TEST_CASE("a snapshot is chunked as in etcd, and contains every acknowledged write") {
  TestServer test;
  test.start();
  fill_keys(test, 30, 3'000);
  Saving saving;
  saving.begin(test);
  CHECK(saving.end(test).code == rpc::StatusCode::ok);

  REQUIRE(saving.blobs.size() > 2);
  REQUIRE(saving.blobs.back() == node::kChecksumBytes);
  const std::uint64_t size = saving.file.size() - node::kChecksumBytes;
  CHECK(size % bbolt::kPageBytes == 0);
  std::uint64_t left = size;
  for (std::size_t i = 0; i + 1 < saving.blobs.size(); ++i) {
    CHECK(saving.blobs[i] == std::min<std::uint64_t>(left, 32'768));
    left -= saving.blobs[i];
    CHECK(saving.remaining[i] == left);
  }
  CHECK(saving.remaining.back() == 0);
  node::Sha256 sum;
  sum.add(std::string_view(saving.file).substr(0, size));
  CHECK(saving.file.substr(size) == sum.value());
  const Buckets buckets = Walk(std::string_view(saving.file).substr(0, size)).read();
  CHECK(buckets.at("key").size() == 30);
  CHECK(buckets.at("members").size() == 1);
  CHECK(test.has_logged("successfully sent database snapshot to client"));
  test.stop();
}

TEST_CASE("without a quorum lockstepd gives a snapshot as etcd does, unless the client requests its checks") {
  testing::TestCluster cluster(3);
  cluster.start();
  cluster[1].crash(io::sim::CrashKind::process_kill);
  cluster[2].crash(io::sim::CrashKind::process_kill);
  const auto save = [&cluster](std::initializer_list<std::string_view> metadata) {
    struct Download final : rpc::ClientCall {
      void on_message(std::string_view /*bytes*/) override {}
      void on_status(const rpc::Status& with) override { status = with; }
      std::optional<rpc::Status> status;
    } download;
    rpc::CallOptions options;
    for (const std::string_view name : metadata) options.metadata.emplace_back(name, "true");
    rpc::Channel channel(cluster.client.world(), cluster[0].config.listen_client[0], {}, nullptr);
    channel.open_stream(kSnapshotPath, options, download);
    channel.send(download, "");
    channel.half_close(download);
    REQUIRE(cluster.sim.run_until([&] { return download.status.has_value(); }, 30s));
    return *download.status;
  };
  CHECK(save({}).code == rpc::StatusCode::ok);
  CHECK(save({node::kCheckedBackupMetadata}) == node::unconfirmed_backup());
  CHECK(save({node::kCheckedBackupMetadata, node::kAllowStaleMetadata}).code == rpc::StatusCode::ok);
}

TEST_CASE("writes go on while a snapshot is taken slowly, and are not in it") {
  TestServer test;
  test.start();
  fill_keys(test, 100, 20'000);
  Saving saving;
  saving.begin(test);
  test.channel->pause_receiving(saving, true);
  REQUIRE(test.sim.run_until([&] { return test.has_logged("sending database snapshot to client"); }, 10s));
  for (int i = 0; i < 20; ++i) {
    fill_keys(test, 10, 1'000);
    test.sim.run_for(500ms);
  }
  test.channel->pause_receiving(saving, false);
  CHECK(saving.end(test).code == rpc::StatusCode::ok);
  const Buckets buckets = Walk(std::string_view(saving.file).substr(0, saving.file.size() - node::kChecksumBytes)).read();
  CHECK(buckets.at("key").size() == 100);
  test.stop();
}

TEST_CASE("a client that reads nothing is dropped after a minute") {
  TestServer test;
  test.start();
  fill_keys(test, 200, 20'000);
  Saving saving;
  saving.begin(test);
  test.channel->pause_receiving(saving, true);
  test.sim.run_for(50s);
  CHECK_FALSE(test.has_logged("aborted sending database snapshot to client"));
  test.sim.run_for(20s);
  CHECK(test.has_logged("aborted sending database snapshot to client"));
  test.channel->pause_receiving(saving, false);
  const rpc::Status status = saving.end(test);
  CHECK(status.code == rpc::StatusCode::deadline_exceeded);
  CHECK(status.message == "etcdserver: snapshot aborted: the client has not read any data for a minute");
  test.stop();
}

TEST_CASE("a member that stops ends a snapshot with an error") {
  TestServer test;
  test.start();
  fill_keys(test, 200, 20'000);
  Saving saving;
  saving.begin(test);
  test.channel->pause_receiving(saving, true);
  test.sim.run_for(2s);
  test.server->stop(test);
  test.sim.run_for(2s);
  test.channel->pause_receiving(saving, false);
  CHECK(saving.end(test).message == "etcdserver: server stopped");
  REQUIRE(test.sim.run_until([&] { return test.stopped; }, 30s));
  test.channel.reset();
  test.server.reset();
}

TEST_CASE("clients that go away at any moment leave nothing behind") {
  TestServer test;
  test.start();
  fill_keys(test, 100, 20'000);
  for (int i = 0; i < 40; ++i) {
    Saving saving;
    saving.begin(test);
    test.sim.run_for(std::chrono::milliseconds(i * 5));
    test.channel->cancel(saving);
    test.sim.run_for(1ms);
  }
  Saving saving;
  saving.begin(test);
  CHECK(saving.end(test).code == rpc::StatusCode::ok);
  test.stop();  // checks that all client memory was released
}

TEST_CASE("a member that crashes while it sends a snapshot restarts with all keys, and sends a complete one") {
  for (int i = 0; i < 10; ++i) {
    TestServer test;
    test.start();
    fill_keys(test, 50, 20'000);
    Saving saving;
    saving.begin(test);
    test.sim.run_for(std::chrono::milliseconds(i * 15));
    test.crash(io::sim::CrashKind::process_kill);

    test.member.restart();
    test.start();
    Saving again;
    again.begin(test);
    REQUIRE(again.end(test).code == rpc::StatusCode::ok);
    const Buckets buckets = Walk(std::string_view(again.file).substr(0, again.file.size() - node::kChecksumBytes)).read();
    CHECK(buckets.at("key").size() == 50);
    test.stop();
  }
}

TEST_CASE("the number of concurrent snapshots is limited, and a further client must retry") {
  TestServer test;
  test.start();
  fill_keys(test, 100, 20'000);
  std::vector<std::unique_ptr<Saving>> all;
  for (unsigned i = 0; i <= node::Tuning().store_readers_max; ++i) {
    all.push_back(std::make_unique<Saving>());
    all.back()->begin(test);
  }
  for (unsigned i = 0; i < node::Tuning().store_readers_max; ++i) {
    CHECK(all[i]->end(test).code == rpc::StatusCode::ok);
    CHECK(all[i]->file == all[0]->file);
  }
  CHECK(all.back()->end(test).message == "etcdserver: too many requests");
  test.stop();
}

TEST_CASE("with authentication on a snapshot is for root alone") {  // behaviour reference §6.5
  TestAuth auth;
  auth.server.start();
  REQUIRE(auth.add_user({}, "ann") == "OK");
  const std::string root = auth.enable();
  struct Case {
    std::string token, says;
  };
  for (const Case& c :
       {Case{"", "etcdserver: user name is empty"}, Case{auth.log_in("ann"), "etcdserver: permission denied"}, Case{root, ""}}) {
    Saving saving;
    saving.begin(auth.server, c.token);
    CHECK(saving.end(auth.server).message == c.says);
    CHECK(saving.file.empty() != c.says.empty());
  }
  auth.server.stop();
}

TEST_CASE("Hash changes when the stored data changes, and only then") {
  TestServer test;
  test.start();
  fill_keys(test, 30, 1'000);
  const std::uint32_t before = hash_of(test);
  CHECK(hash_of(test) == before);
  test.stop();
  test.start();
  CHECK(hash_of(test) == before);
  fill_keys(test, 1, 1'000);
  CHECK(hash_of(test) != before);
  test.stop();
}

}  // namespace etcd
