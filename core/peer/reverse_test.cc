// Members that can connect in one direction only. A member that cannot dial a peer uses connections that the peer opens.
#include <algorithm>
#include <set>

#include "core/peer/test_snapshot_group.h"

namespace peer::testing {

using io::sim::CrashKind;
using io::sim::Dialing;

namespace {

constexpr std::string_view kReversed = "over a reverse connection";

// Prevents the other members from dialing this one. Existing connections last until they are reset.
void hide(Group& group, std::uint64_t hidden, Dialing dialing) {
  for (std::uint64_t id = 1; id <= group.members.size(); ++id) {
    if (id != hidden) group.set_dialing(id, hidden, dialing);
  }
}

// Checks that messages between all pairs arrive exactly once, in order on each lane.
void check_talk(Group& group) {
  for (std::uint64_t from = 1; from <= group.members.size(); ++from) {
    for (std::uint64_t to = 1; to <= group.members.size(); ++to) {
      if (from == to) continue;
      CAPTURE(from);
      CAPTURE(to);
      Recorder& recorder = group.recorder(to);
      recorder.heard.clear();
      std::vector<std::string> said;
      for (const Lane lane : {Lane::control, Lane::appends}) {
        for (const raft::Message& message : sample_messages()) {
          if (lane_of(message) != lane) continue;
          group.send(from, to, message);
          said.push_back(full_text(message));
        }
        REQUIRE(group.until([&] { return recorder.heard.size() >= said.size(); }));
      }
      CHECK(recorder.texts() == said);
    }
  }
}

// Responds with the request.
struct Echo final : rpc::UnaryHandler {
  void handle(rpc::UnaryCall& call, std::string_view request) override { call.respond(request); }
};

struct Question final : rpc::ClientCall {
  void on_message(std::string_view message) override { answer = message; }
  void on_status(const rpc::Status& with) override { status = with; }
  std::string answer;
  std::optional<rpc::Status> status;
};

}  // namespace

TEST_CASE("a member that can dial the others takes part although they cannot dial it" * doctest::test_suite("slow")) {
  for (const Dialing dialing : {Dialing::refused, Dialing::silent}) {
    Group group(3);
    hide(group, 3, dialing);
    REQUIRE(group.until([&] { return group.all_active(); }, 2s));
    check_talk(group);
    const raft::Message large = sample_append(std::string(5'000'001, 'x'));
    group.send(1, 3, large);
    REQUIRE(group.until([&] { return group.recorder(3).heard.back().text == full_text(large); }));
    group.sim.run_for(60s);
    CHECK(group.all_active());
    CHECK(group.recorder(1).lost.empty());
    CHECK_EQ(group.log_count(1, kReversed), 2);  // one per lane
    CHECK_EQ(group.log_count(3, kReversed), 0);
  }
}

TEST_CASE("members that can dial each other use their own connections, also after any loss") {
  Group group(3);
  REQUIRE(group.until([&] { return group.all_active(); }));
  check_talk(group);
  group.sim.network().reset_connections(group.node(1).host(), group.node(2).host());
  group.crash(3, CrashKind::process_kill);
  group.sim.run_for(10s);
  group.restart(3);
  REQUIRE(group.until([&] { return group.all_active(); }));
  check_talk(group);
  for (std::uint64_t id = 1; id <= 3; ++id) {
    CHECK_EQ(group.log_count(id, kReversed), 0);
    CHECK(group.transport(id).reachability_errors().empty());
  }
}

TEST_CASE("a snapshot reaches a member that cannot be dialled, and comes from one") {
  SnapshotGroup group(2);
  group.set_dialing(1, 2, Dialing::refused);
  group.sim.network().reset_connections(group.node(1).host(), group.node(2).host());
  REQUIRE(group.until([&] { return group.log_count(1, kReversed) == 2 && group.all_active(); }));
  for (const std::uint64_t from : {1U, 2U}) {
    const std::uint64_t to = 3 - from;
    const auto source = group.give(from, to, 3'000'000);
    REQUIRE(group.outcome(from).has_value());
    CHECK(group.sink(to).is_whole);
    CHECK(group.sink(to).pieces == source->pieces);
  }
}

TEST_CASE("a service's request reaches a member that cannot be dialled") {
  Group group(2);
  Echo echo;
  group.crash(2, CrashKind::process_kill);
  group.node(2).restart();
  const io::World& world = group.node(2).world();
  Network network(world);
  rpc::Server server(network.server_world(), server_options({}));
  server.add_unary("/test/Echo", echo);
  Transport transport(world, {}, server, &network);
  Recorder recorder(world.clock);
  REQUIRE(server.listen({"", kPort}).has_value());
  transport.set_group({kCluster, base::MemberId(2)}, group.members);
  transport.start(recorder);
  group.set_dialing(1, 2, Dialing::silent);
  REQUIRE(group.until([&] { return group.is_active(1, 2); }));
  for (int i = 0; i < 10; ++i) {
    rpc::Channel channel(group.programs.at(1)->network.world(), {"m2", kPort}, {}, nullptr);
    Question question;
    const std::string text(i % 2 == 0 ? 10 : 1'500'000, 'x');
    channel.unary("/test/Echo", text, {}, question);
    REQUIRE(group.until([&] { return question.status.has_value(); }, 1s));
    CHECK_EQ(question.status->code, rpc::StatusCode::ok);
    CHECK(question.answer == text);
  }
  group.sim.run_for(1s);
  CHECK_EQ(group.programs.at(1)->server->connection_count(), 6);  // two lanes, plus the connections that carry them and the next request
}

TEST_CASE("no message is duplicated while dialing alternately fails and works") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    Group group(2, {}, seed);
    std::uint64_t number = 0;
    for (int round = 0; round < 12; ++round) {
      const Dialing dialing = round % 3 == 0 ? Dialing::works : round % 3 == 1 ? Dialing::refused : Dialing::silent;
      group.set_dialing(1, 2, dialing);
      if (static_cast<std::uint64_t>(round) % 2 == seed % 2)
        group.sim.network().reset_connections(group.node(1).host(), group.node(2).host());
      for (int i = 0; i < 150; ++i) {
        group.send(1, 2, heartbeat(++number));
        group.send(2, 1, heartbeat(number));
        group.sim.run_for(10ms);
      }
    }
    for (const std::uint64_t id : {1U, 2U}) {
      const std::vector<std::string> heard = group.recorder(id).texts();
      CHECK_EQ(std::set<std::string>(heard.begin(), heard.end()).size(), heard.size());
      CHECK_GT(heard.size(), number * 2 / 3);
      CHECK_EQ(group.recorder(id).last_round, number);
    }
    CHECK_GT(group.log_count(1, kReversed), 0);
    CHECK_EQ(group.log_count(2, kReversed), 0);
    group.set_dialing(1, 2, Dialing::works);
    group.sim.run_for(10s);
    CHECK(group.all_active());
    CHECK_EQ(group.programs.at(1)->server->connection_count(), 2);  // the reverse connections are closed
    CHECK_EQ(group.programs.at(2)->server->connection_count(), 2);
  }
}

TEST_CASE("two members that cannot dial each other neither block the others nor spin") {
  Group group(3);
  group.set_dialing(2, 3, Dialing::silent);
  group.set_dialing(3, 2, Dialing::refused);
  REQUIRE(group.until([&] { return group.transport(1).active_peer_count() == 2; }));
  group.sim.run_for(60s);
  CHECK_FALSE(group.is_active(2, 3));
  CHECK_FALSE(group.is_active(3, 2));
  std::size_t steps = 0;
  const io::sim::VirtualTime end = group.sim.now() + 100s;
  while (group.sim.step(end)) ++steps;
  CHECK_LT(steps, 100 * 100);
  group.sim.heal();
  REQUIRE(group.until([&] { return group.all_active(); }));
  check_talk(group);
}

TEST_CASE("both sides report an unreachable address once, with a remedy") {
  Group group(3);
  hide(group, 3, Dialing::refused);
  REQUIRE(group.until([&] { return group.all_active(); }));
  CHECK(group.transport(3).reachability_errors().empty());  // the problem may be transient
  group.sim.run_for(60s);
  const std::string of_others =
      "member 3 can connect to this member but is unreachable at its peer URL http://m3:2380; if no member hangs, open the firewall, "
      "or correct the URL with `lockstep member update 3 --peer-urls=URL`";
  const std::string of_itself =
      "no peer can connect to this member (3) at its peer URL http://m3:2380; if no member hangs, open the firewall, "
      "or correct the URL with `lockstep member update 3 --peer-urls=URL`";
  CHECK(group.transport(1).reachability_errors() == std::vector{of_others});
  CHECK(group.transport(3).reachability_errors() == std::vector{of_itself});
  CHECK_EQ(group.log_count(1, of_others), 1);
  CHECK_EQ(group.log_count(2, of_others), 1);
  CHECK_EQ(group.log_count(3, of_itself), 1);
  group.sim.heal();
  group.sim.run_for(10s);
  for (std::uint64_t id = 1; id <= 3; ++id) CHECK(group.transport(id).reachability_errors().empty());
  // Only one peer cannot dial it.
  group.set_dialing(1, 3, Dialing::refused);
  group.sim.network().reset_connections(group.node(1).host(), group.node(3).host());
  group.sim.run_for(20s);
  REQUIRE_EQ(group.transport(3).reachability_errors().size(), 1);
  CHECK(group.transport(3).reachability_errors()[0].starts_with(
      "member 1 cannot connect to this member (3) at its peer URL http://m3:2380;"));
}

TEST_CASE("a second process with the ID of a connected member is rejected until the first falls silent") {
  Group group(2);
  REQUIRE(group.until([&] { return group.all_active(); }));
  io::sim::Node& elsewhere = group.sim.add_node("elsewhere");
  Program copy(elsewhere, {kCluster, base::MemberId(2)}, group.members);
  for (std::uint64_t i = 1; i <= 100; ++i) {
    group.send(2, 1, heartbeat(i));
    copy.transport->send(base::MemberId(1), heartbeat(1000 + i));
    group.sim.run_for(100ms);
  }
  CHECK_EQ(group.recorder(1).heard.size(), 100);
  CHECK_EQ(group.recorder(1).last_round, 100);
  CHECK_EQ(group.log_count(1, "another process is already connected as member 2, from m2"), 1);
  CHECK_EQ(copy.transport->active_peer_count(), 0);
  group.crash(2, CrashKind::power_loss);
  REQUIRE(group.until([&] { return copy.transport->active_peer_count() == 1; }, 5s));
  copy.transport->send(base::MemberId(1), heartbeat(2000));
  CHECK(group.until([&] { return group.recorder(1).last_round == 2000; }));
}

TEST_CASE("a member whose version has no reverse connections is not asked for them") {
  Group group(1);
  io::sim::Node& node = group.sim.add_node("m2");
  group.members[base::MemberId(2)] = {{"m2", kPort}};
  rpc::Server server(node.world(), server_options({}));
  Transport transport(node.world(), {}, server);  // without a network of its own
  Recorder recorder(node.world().clock);
  REQUIRE(server.listen({"", kPort}).has_value());
  transport.set_group({kCluster, base::MemberId(2)}, group.members);
  group.transport(1).set_group({kCluster, base::MemberId(1)}, group.members);
  group.set_dialing(1, 2, Dialing::refused);
  transport.start(recorder);
  group.sim.run_for(20s);
  CHECK_EQ(transport.active_peer_count(), 1);
  transport.send(base::MemberId(1), heartbeat(5));
  CHECK(group.until([&] { return group.recorder(1).last_round == 5; }));
  CHECK_FALSE(group.is_active(1, 2));
  CHECK_EQ(group.log_count(1, kReversed), 0);
  CHECK_EQ(group.transport(1).reachability_errors().size(), 1);
}

TEST_CASE("either side may shut down while a reverse connection is in use, with its server first or last") {
  for (const std::uint64_t id : {1U, 2U}) {
    for (const bool server_goes_first : {false, true}) {
      CAPTURE(id);
      CAPTURE(server_goes_first);
      Group group(2);
      group.set_dialing(1, 2, Dialing::refused);
      REQUIRE(group.until([&] { return group.all_active(); }));
      Program& program = *group.programs.at(id);
      if (server_goes_first) program.server.reset();
      group.sim.run_for(1s);
      program.transport.reset();
      group.sim.run_for(20s);
      CHECK_FALSE(group.is_active(3 - id, id));
    }
  }
}

}  // namespace peer::testing
