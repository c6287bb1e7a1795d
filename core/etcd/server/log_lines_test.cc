// The log lines of etcd that scripts and alert rules match.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/auth.pb.h"
#include "core/api/cluster.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/etcd/testing/test_cluster.h"
#include "core/etcd/testing/test_server.h"
#include "core/peer/connection_log.h"

namespace etcd {

using namespace etcd::testing;

namespace {

// Lines of this level that begin with `text`: the message, then ` key=value` for each field.
std::ptrdiff_t count_logged(io::sim::Node& node, io::Level level, const std::string& text) {
  const std::vector<io::sim::LogLine>& log = node.observation().log;
  return std::count_if(log.begin(), log.end(), [&](const auto& line) { return line.level == level && line.text.starts_with(text); });
}
std::ptrdiff_t count_infos(io::sim::Node& node, const std::string& text) { return count_logged(node, io::Level::info, text); }
std::ptrdiff_t count_warnings(io::sim::Node& node, const std::string& text) { return count_logged(node, io::Level::warn, text); }

}  // namespace

TEST_CASE("a compaction is logged once, also across a restart, and so is a defragmentation") {
  TestServer server;
  server.start();
  for (const char* const value : {"1", "2", "3"}) REQUIRE(server.put("a", value).ok());
  etcdserverpb::CompactionRequest request;
  request.set_revision(4);
  request.set_physical(true);
  REQUIRE(server.call<etcdserverpb::CompactionResponse>("/etcdserverpb.KV/Compact", request).ok());
  CHECK_EQ(count_infos(server.member, "finished scheduled compaction compact-revision=4 took="), 1);
  CHECK(server.has_logged(" number-of-keys-compacted=2 hash="));
  REQUIRE(server.call<etcdserverpb::DefragmentResponse>("/etcdserverpb.Maintenance/Defragment", etcdserverpb::DefragmentRequest()).ok());
  CHECK_EQ(count_infos(server.member, "finished defragmenting directory"), 1);
  server.sim.run_for(10s);
  server.stop();
  server.start();
  server.sim.run_for(10s);
  CHECK_EQ(count_infos(server.member, "finished scheduled compaction"), 1);
}

TEST_CASE("alarms, users and the cluster version are logged when they change") {
  TestServer server;
  server.start();
  server.sim.run_for(5s);
  CHECK_EQ(count_infos(server.member, "set initial cluster version"), 1);
  etcdserverpb::AlarmRequest alarm;
  alarm.set_alarm(etcdserverpb::NOSPACE);
  alarm.set_memberid(0xab);
  for (const auto action : {alarm.ACTIVATE, alarm.ACTIVATE, alarm.DEACTIVATE, alarm.DEACTIVATE}) {
    alarm.set_action(action);
    REQUIRE(server.call<etcdserverpb::AlarmResponse>("/etcdserverpb.Maintenance/Alarm", alarm).ok());
  }
  CHECK_EQ(count_warnings(server.member, "alarm raised alarm=NOSPACE from=ab"), 1);
  CHECK_EQ(count_warnings(server.member, "alarm disarmed alarm=NOSPACE from=ab"), 1);
  etcdserverpb::AuthUserAddRequest user;
  user.set_name("ann");
  user.mutable_options()->set_no_password(true);
  CHECK(server.call<etcdserverpb::AuthUserAddResponse>("/etcdserverpb.Auth/UserAdd", user).ok());
  CHECK_FALSE(server.call<etcdserverpb::AuthUserAddResponse>("/etcdserverpb.Auth/UserAdd", user).ok());
  CHECK_EQ(count_infos(server.member, "added a user user-name=ann"), 1);
}

TEST_CASE("a sync above a second is logged") {
  TestServer server;
  server.start();
  REQUIRE(server.put("a", "1").ok());
  CHECK_EQ(count_warnings(server.member, "slow fdatasync"), 0);
  server.member.disk_faults().slow = {1100ms, 1200ms};
  server.member.disk_faults().slow_per_million = 1'000'000;
  server.put("a", "2");
  CHECK_GE(count_warnings(server.member, "slow fdatasync took="), 1);
}

TEST_CASE("peer connections, late heartbeats, leadership transfers and membership changes are logged") {
  TestCluster cluster(3);
  cluster.start();
  cluster.sim.run_for(10s);
  const std::size_t leader = cluster.leader();
  const std::size_t follower = (leader + 1) % 3;
  const std::size_t third = (leader + 2) % 3;
  io::sim::Node& node = cluster[leader].node;
  const std::uint64_t id = cluster.id(follower);
  const std::string fields = " stream-writer-type=stream Message local-member-id=" + to_text(base::MemberId(cluster.id(leader))) +
                             " remote-peer-id=" + to_text(base::MemberId(id));
  CHECK_GE(count_infos(node, "established TCP streaming connection with remote peer" + fields), 1);
  CHECK_EQ(count_infos(node, "added member"), 3);

  CHECK_EQ(count_warnings(node, "leader failed to send out heartbeat on time"), 0);
  node.pause(400ms);
  cluster.sim.run_for(1s);
  CHECK_EQ(count_warnings(node, "leader failed to send out heartbeat on time"), 2);

  cluster[follower].crash(io::sim::CrashKind::process_kill);
  cluster.sim.run_for(10s);
  CHECK_GE(count_warnings(node, "lost TCP streaming connection with remote peer" + fields), 1);
  CHECK_GE(count_warnings(node, "peer became inactive"), 1);

  etcdserverpb::MemberRemoveRequest removal;
  removal.set_id(id);
  REQUIRE(cluster.call<etcdserverpb::MemberRemoveResponse>(leader, "/etcdserverpb.Cluster/MemberRemove", removal).ok());
  cluster.sim.run_for(1s);
  CHECK_EQ(count_infos(cluster[third].node, "removed member"), 1);

  etcdserverpb::MoveLeaderRequest move;
  move.set_targetid(cluster.id(third));
  REQUIRE(cluster.call<etcdserverpb::MoveLeaderResponse>(leader, "/etcdserverpb.Maintenance/MoveLeader", move).ok());
  CHECK_EQ(count_infos(node, "leadership transfer finished"), 1);
}

TEST_CASE("a member of another cluster logs the error that entry scripts match") {
  TestCluster cluster(3);
  cluster[2].config.initial_cluster_token = "other";
  for (const auto& member : cluster.members) member->start();
  REQUIRE(cluster.sim.run_until([&] { return cluster[0].has_logged("request cluster ID mismatch"); }, 60s));
  REQUIRE(cluster.sim.run_until([&] { return cluster[2].has_logged(" error=cluster ID mismatch"); }, 60s));
  CHECK_GE(count_warnings(cluster[2].node, "request sent was ignored by remote peer due to cluster ID mismatch"), 1);
  CHECK_FALSE(cluster[2].has_logged("established TCP streaming connection"));
  CHECK_FALSE(cluster[0].has_logged("ignored streaming request; ID mismatch"));
}

TEST_CASE("only a known member that dials another id causes the line that makes entry scripts discard the data") {
  TestServer server;
  peer::Hello hello;
  hello.version = peer::kProtocolVersion;
  hello.from = base::MemberId(1);
  hello.to = base::MemberId(2);
  peer::Identity identity;
  identity.cluster = hello.cluster;
  identity.self = base::MemberId(3);
  for (const bool is_member : {false, true}) {
    peer::log_if_misdirected(server.member.world().observer, hello, identity, is_member);
    CHECK_EQ(count_warnings(server.member, "ignored streaming request; ID mismatch"), is_member ? 1 : 0);
  }
}

TEST_CASE("both members log a snapshot") {
  TestCluster cluster(3);
  for (const auto& member : cluster.members) {
    member->config.tuning.log_segment_bytes = 64U << 10U;
    member->config.tuning.catch_up_entries = 1;
    member->config.tuning.kept_entries_max = 16;
    member->config.tuning.store_checkpoint_delay = 100ms;
    member->config.tuning.truncate_step_entries = 1;
    member->config.tuning.kept_on_disk_bytes_max = 0;
  }
  cluster.start();
  const std::size_t leader = cluster.leader();
  TestMember& follower = cluster[(leader + 1) % 3];
  follower.crash(io::sim::CrashKind::process_kill);
  for (int i = 0; i < 30; ++i) {
    REQUIRE(cluster.put(leader, "a", std::string(20'000, 'x')).ok());
    cluster.sim.run_for(1s);
  }
  follower.restart();
  cluster.sim.run_for(10s);
  CHECK_EQ(count_infos(cluster[leader].node, "sending database snapshot snapshot-index="), 1);
  CHECK_EQ(count_infos(cluster[leader].node, "sent database snapshot"), 1);
  for (const char* const text : {"receiving database snapshot", "received and saved database snapshot", "applied snapshot"}) {
    CHECK_EQ(count_infos(follower.node, text), 1);
  }
}

}  // namespace etcd
