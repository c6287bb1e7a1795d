// Sessions and waiting calls.
#include <memory>
#include <string>
#include <vector>

#include "core/service/testing/test_script.h"

namespace service::testing {
namespace {

TEST_CASE("a retry gets the first response from any member, also after restarts") {
  ScriptCluster cluster(3);
  cluster.start();
  const std::string session = cluster.open_session(0);
  CHECK_EQ(cluster.write(0, "add", in_session(session, 1)), "1");
  CHECK_EQ(cluster.write(1, "add"), "2");
  for (std::size_t member = 0; member < 3; ++member) cluster[member].crash();
  cluster.start();
  for (std::size_t member = 0; member < 3; ++member) CHECK_EQ(cluster.write(member, "add", in_session(session, 1)), "1");
  CHECK_EQ(cluster.write(2, "add", in_session(session, 5)), "3");
}

TEST_CASE("wrong use of a session gets an error and has no effect") {
  ScriptCluster cluster(1);
  cluster.start();
  const std::string session = cluster.open_session(0);
  cluster.write(0, "add", in_session(session, 2));
  const std::pair<rpc::CallOptions, std::string_view> cases[] = {
      {in_session(session, 1), "FAILED_PRECONDITION: lockstep: lockstep-sequence 1 is too old"},
      {in_session(session, 2), "INVALID_ARGUMENT: lockstep: lockstep-sequence 2 was used for a different request"},
      {in_session(session, 0), "INVALID_ARGUMENT: lockstep: lockstep-sequence must be"},
      {in_session("mine", 1), "INVALID_ARGUMENT: lockstep: \"mine\" is not a session ID"},
      {in_session("0123456789abcdef", 1), "FAILED_PRECONDITION: lockstep: the session has expired"},
      {{std::nullopt, {{"lockstep-session", session}}}, "INVALID_ARGUMENT: lockstep: send both"},
      {{std::nullopt, {{"lockstep-session", session}, {"lockstep-sequence", "99999999999999999999"}}}, "INVALID_ARGUMENT"},
  };
  for (const auto& one : cases) CHECK_EQ(cluster.write(0, "add add", one.first).substr(0, one.second.size()), one.second);
  CHECK_EQ(cluster.write(0, "add"), "2");
}

TEST_CASE("a session expires after its last write, and a retry then fails instead of running again") {
  ScriptCluster cluster(1);
  cluster.start();
  const std::string session = cluster.open_session(0);
  cluster.sim.run_for(50s);
  CHECK_EQ(cluster.write(0, "add", in_session(session, 1)), "1");
  cluster.sim.run_for(59s);
  CHECK_EQ(cluster.write(0, "add", in_session(session, 1)), "1");
  cluster.sim.run_for(2s);
  CHECK_EQ(cluster.write(0, "add", in_session(session, 1)), rpc::to_text(session_expired()));
  CHECK_EQ(cluster.write(0, "add"), "2");

  lockstep::CloseSessionRequest close;
  close.set_id(cluster.open_session(0));
  CHECK(cluster.has_metric(0, "lockstep_service_sessions 1"));
  CHECK(static_cast<bool>(cluster.call<lockstep::CloseSessionResponse>(0, kCloseSessionPath, close)));
  CHECK(cluster.has_metric(0, "lockstep_service_sessions 0"));
}

TEST_CASE("a session's ID has sixteen hexadecimal digits, and a key has up to 255 printable characters") {
  CHECK(parse_session("00000000000000aF") == 0xafU);
  for (const char* const wrong : {"", "af", "0000000000000000", "0000000000000afx", "-00000000000000a", "000000000000000af"})
    CHECK_MESSAGE(!parse_session(wrong), wrong);

  CHECK(parse_key("\" a~\"") == " a~");
  CHECK(parse_key(std::string(255, 'k')).has_value());
  for (const std::string& wrong : std::vector<std::string>{"", "\"\"", "a\x1f", "a\x7f", "\xc3\xa4", std::string(256, 'k')})
    CHECK_MESSAGE(!parse_key(wrong), wrong);
}

TEST_CASE("a write in a session outlives the leader that lost it") {
  ScriptCluster cluster(3);
  cluster.start();
  const std::size_t leader = cluster.leader();
  const std::size_t follower = (leader + 1) % 3;
  const std::string session = cluster.open_session(follower);
  cluster.sim.partition({{&cluster[leader].machine}, {&cluster[follower].machine, &cluster[(leader + 2) % 3].machine, &cluster.client}});
  CHECK_EQ(cluster.write(follower, "add", in_session(session, 1)), "1");
  CHECK_EQ(cluster.write(follower, "add"), "2");
}

TEST_CASE("waiting calls cost no entries, and one notification costs one") {
  ScriptCluster cluster(3);
  cluster.start();
  cluster.sim.run_for(1s);
  const std::uint64_t index = cluster.status(0).raftindex();
  std::vector<std::unique_ptr<TestCall>> calls;
  calls.reserve(30);
  for (int i = 0; i < 30; ++i) calls.push_back(cluster.begin_write(0, "take job"));
  const auto answered = [&] {
    return std::count_if(calls.begin(), calls.end(), [](const auto& call) { return call->status.has_value(); });
  };
  cluster.sim.run_for(60s);
  CHECK_EQ(cluster.status(0).raftindex(), index);
  CHECK(cluster.has_metric(0, "lockstep_service_waiting_calls 30"));
  for (int i = 1; i <= 30; ++i) {
    cluster.write(1, "put job 1");
    cluster.sim.run_for(100ms);
    REQUIRE_EQ(answered(), i);
  }
  CHECK_EQ(cluster.status(0).raftindex(), index + 60);
  CHECK(cluster.has_metric(0, "lockstep_service_waiting_calls 0"));
  CHECK_FALSE(cluster[0].has_logged("took too long"));
  CHECK_FALSE(cluster[0].has_logged("request stats"));
}

TEST_CASE("a waiting call has no effect after its deadline, or after its client has left") {
  ScriptCluster cluster(1);
  cluster.start();
  auto left = cluster.begin_write(0, "take job");
  CHECK(cluster.write(0, "take job", {cluster.client.world().clock.now() + 2s, {}}).starts_with("DEADLINE_EXCEEDED"));
  left.reset();
  cluster.sim.run_for(100ms);
  cluster.write(0, "put job 1");
  cluster.sim.run_for(1s);
  CHECK_EQ(cluster.read(0, "job"), "1");
}

TEST_CASE("a retry that waits on one member gets the response of the attempt that another member executed") {
  ScriptCluster cluster(3);
  cluster.start();
  const std::string session = cluster.open_session(0);
  const auto first = cluster.begin_write(0, "take job", in_session(session, 1));
  const auto retry = cluster.begin_write(1, "take job", in_session(session, 1));
  cluster.sim.run_for(1s);
  cluster.write(2, "put job 7");
  CHECK_EQ(cluster.outcome(*first), "7");
  CHECK_EQ(cluster.outcome(*retry), "7");
}

TEST_CASE("a waiting call survives a change of leader, but not a member that has none or that stops") {
  ScriptCluster cluster(3);
  cluster.start();
  const std::size_t leader = cluster.leader();
  const std::size_t follower = (leader + 1) % 3;
  const auto surviving = cluster.begin_write(follower, "take job");
  cluster[leader].crash();
  cluster.leader();
  cluster.write((leader + 2) % 3, "put job 1");
  CHECK_EQ(cluster.outcome(*surviving), "1");

  const auto alone = cluster.begin_write(follower, "take job");
  cluster[(leader + 2) % 3].crash();
  CHECK_EQ(cluster.outcome(*alone), "UNAVAILABLE: lockstep: this member has no leader; try another");

  cluster.start();
  const auto stopped = cluster.begin_write(follower, "take job");
  cluster.sim.run_for(100ms);
  cluster[follower].stop();
  CHECK_EQ(cluster.outcome(*stopped), "UNAVAILABLE: lockstep: this member is stopping; try another");
  cluster.wait_until([&] { return cluster[follower].is_stopped; }, 2s);
}

TEST_CASE("waiting calls beyond the memory limit are refused") {
  ScriptCluster cluster(1);
  cluster[0].options.tuning.held_call_bytes = 1500;
  cluster.start();
  const auto first = cluster.begin_write(0, "take job");
  cluster.sim.run_for(100ms);
  CHECK(cluster.write(0, "take job").starts_with("UNAVAILABLE: lockstep: too many calls are waiting"));
  cluster.write(0, "put job 1");
  CHECK_EQ(cluster.outcome(*first), "1");
}

TEST_CASE("a malformed or oversized request gets a status") {
  ScriptCluster cluster(1);
  cluster[0].options.config.max_request_bytes = 1000;
  cluster.start();
  for (const char* const path : {"/script.Script/Write", "/script.Script/Read"}) {
    CHECK_EQ(cluster.outcome(*cluster.begin_call(0, path, "\xff\xff")),
             "INVALID_ARGUMENT: lockstep: the request is not a valid script.Text");
  }
  CHECK_EQ(cluster.write(0, std::string(1000, ' ')),
           "INVALID_ARGUMENT: lockstep: the request is larger than the server's --max-request-bytes");
  CHECK_EQ(cluster.write(0, "add"), "1");
}

}  // namespace
}  // namespace service::testing
