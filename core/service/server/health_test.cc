// What a member that is cut off or corrupt tells its clients, and which copies of its state it gives.
#include <doctest/doctest.h>
#include <cstddef>
#include <cstdint>
#include <string>

#include "core/api/log.pb.h"
#include "core/node/log/log_api.h"
#include "core/service/testing/test_backups.h"
#include "core/service/testing/test_script.h"

namespace service::testing {

namespace {

bool is_serving(TestCluster& cluster, std::size_t member, const std::string& name) {
  const auto call = cluster.begin_call(member, "/grpc.health.v1.Health/Check", '\n' + (static_cast<char>(name.size()) + name));
  cluster.wait_until([&] { return call->status.has_value(); });
  REQUIRE(call->status->code == rpc::StatusCode::ok);
  return call->message == "\x08\x01";
}

void set_corrupt_alarm(TestCluster& cluster, std::uint64_t member_id, bool is_active = true) {
  etcdserverpb::AlarmRequest request;
  request.set_action(is_active ? etcdserverpb::AlarmRequest::ACTIVATE : etcdserverpb::AlarmRequest::DEACTIVATE);
  request.set_alarm(etcdserverpb::CORRUPT);
  request.set_memberid(member_id);
  REQUIRE(static_cast<bool>(cluster.call<etcdserverpb::AlarmResponse>(0, "/etcdserverpb.Maintenance/Alarm", request)));
  cluster.sim.run_for(3s);
}

lockstep::records::FollowResponse follow(TestCluster& cluster, std::size_t member) {
  lockstep::records::FollowRequest request;
  request.set_first(1);
  return *cluster.call<lockstep::records::FollowResponse>(member, node::kFollowLogPath, request);
}

}  // namespace

TEST_CASE("a member without a leader reports its services as not serving, but not its process") {
  ScriptCluster cluster(3);
  cluster.start();
  CHECK(is_serving(cluster, 0, "script.Script"));
  cluster[1].crash();
  cluster[2].crash();
  cluster.sim.run_for(7s);
  CHECK_FALSE(is_serving(cluster, 0, "script.Script"));
  CHECK_FALSE(is_serving(cluster, 0, "lockstep.Sessions"));
  CHECK(is_serving(cluster, 0, ""));

  cluster.start();
  cluster.write(0, "put a 1");
  CHECK(is_serving(cluster, 0, "script.Script"));
}

TEST_CASE("a member without a quorum gives no base, and a backup only if the operator allows a stale one") {
  ScriptCluster cluster(3);
  for (const auto& member : cluster.members) member->options.config.has_log_api = true;
  cluster.start();
  cluster.write(0, "put a early");
  cluster[1].crash();
  cluster[2].crash();

  const rpc::CallOptions insisting{std::nullopt, {{std::string(node::kAllowStaleMetadata), "true"}}};
  CHECK(Download(cluster, 0).wait() == node::unconfirmed_backup());
  CHECK(Download(cluster, 0, insisting, node::kLogBasePath).wait().code == rpc::StatusCode::unavailable);
  CHECK(save_backup(cluster, 0, insisting).contains("early"));
}

TEST_CASE("a backup waits for the next leader") {
  ScriptCluster cluster(3);
  cluster.start();
  const std::size_t leader = cluster.leader();
  cluster.write(leader, "put a acknowledged");
  cluster[leader].crash();
  CHECK(save_backup(cluster, (leader + 1) % 3).contains("acknowledged"));
}

TEST_CASE("a member that the CORRUPT alarm concerns gives no hash and no base, and a backup only if the operator insists") {
  ScriptCluster cluster(3);
  for (const auto& member : cluster.members) member->options.config.has_log_api = true;
  cluster.start();
  cluster.write(0, "put a 1");
  std::uint64_t named = cluster.status(2).header().member_id();
  SUBCASE("the alarm names it") {}
  SUBCASE("the alarm names no member") { named = 0; }
  set_corrupt_alarm(cluster, named);
  CHECK_EQ(is_serving(cluster, 2, "script.Script"), named == 0);

  const rpc::CallOptions insisting{std::nullopt, {{std::string(node::kAllowCorruptMetadata), "true"}}};
  CHECK(Download(cluster, 2).wait().code == rpc::StatusCode::data_loss);
  CHECK(Download(cluster, 2, insisting, node::kLogBasePath).wait().code == rpc::StatusCode::data_loss);
  CHECK_EQ(Download(cluster, 1).wait().code == rpc::StatusCode::ok, named != 0);
  base::MemorySource marked(save_backup(cluster, 2, insisting));
  CHECK(BackupFile::open(marked)->summary().may_be_corrupt);

  const lockstep::records::FollowResponse log = follow(cluster, 2);
  CHECK(log.is_corrupt());
  CHECK(log.applied().hash().empty());
  CHECK_FALSE(log.entries().empty());

  set_corrupt_alarm(cluster, named, false);
  CHECK(is_serving(cluster, 2, "script.Script"));
  CHECK_FALSE(follow(cluster, 2).applied().hash().empty());
  base::MemorySource sound(save_backup(cluster, 2, insisting));
  CHECK_FALSE(BackupFile::open(sound)->summary().may_be_corrupt);
}

TEST_CASE("a backup fails if the CORRUPT alarm comes before its end") {
  ScriptCluster cluster(1);
  cluster.start();
  for (int row = 0; row < 20; ++row) cluster.write(0, "put " + std::to_string(row) + " " + std::string(500'000, 'x'));
  Download download(cluster, 0);
  cluster.wait_until([&] { return !download.file.empty(); });
  download.channel.pause_receiving(download, true);
  set_corrupt_alarm(cluster, 0);
  download.channel.pause_receiving(download, false);
  CHECK(download.wait().code == rpc::StatusCode::data_loss);
}

}  // namespace service::testing
