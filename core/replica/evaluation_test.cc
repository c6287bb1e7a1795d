// Three replicas whose leader evaluates each command before the log.
#include "core/replica/evaluator.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/replica/replica.h"
#include "core/replica/test_file_machine.h"
#include "io/sim/simulation.h"

namespace replica {

using namespace std::chrono_literals;

namespace {

// The outcome of a command is `=`, the ID of its entry, and the command. The state is the list of applied commands.
class EvaluatingMachine final : public FileMachine, private Evaluator {
 public:
  explicit EvaluatingMachine(const io::World& world) : FileMachine(world, 0) {}

  std::string commands;
  bool is_holding = false;  // the commands that begin with `h`
  bool has_switched = true;
  int evaluation_count = 0;
  int hold_count = 0;

 private:
  Evaluator* evaluator() override { return this; }
  bool logs_outcomes() const override { return has_switched; }
  bool lacks_outcome(std::string_view command) const override { return !command.starts_with('='); }

  base::Result<Verdict> evaluate(const Command& command, base::Duration allowed_pause, std::string& record) override {
    REQUIRE(lacks_outcome(command.bytes));
    if (command.bytes == "harmful") return Verdict{Verdict::Kind::drop};
    if (is_holding && command.bytes.starts_with('h')) {
      ++hold_count;
      return Verdict{Verdict::Kind::hold};
    }
    const base::Duration pause = command.bytes == "slow" ? 6s : 0s;
    if (allowed_pause < pause) return Verdict{Verdict::Kind::pause, pause};
    ++evaluation_count;
    if (has_switched) record += "=" + to_text(command.id) + " ";
    record += command.bytes;
    return Verdict{Verdict::Kind::append, pause};
  }

  std::string apply_command(const Command& command) override {
    std::string_view bytes = command.bytes;
    if (!lacks_outcome(bytes)) {
      const std::string prefix = "=" + to_text(command.id) + " ";
      REQUIRE(bytes.starts_with(prefix));
      bytes.remove_prefix(prefix.size());
    }
    commands.append(bytes.substr(0, 8)).append(" ");
    return {};
  }
  std::string encode_state() const override { return commands; }
  bool decode_state(std::string_view bytes) override {
    commands = bytes;
    return true;
  }
};

struct Letter {
  base::MemberId from;
  base::MemberId to;
  raft::Message message;
};

struct Ticket final : Proposal {
  void on_applied(std::string /*response*/) override { is_applied = true; }
  void on_refused(const base::Error& /*error*/) override {}
  bool is_applied = false;
};

// Its snapshots never arrive.
struct EvaluatingMember final : Transport, ReplicaListener {
  EvaluatingMember(io::sim::Node& its_node, Options options, std::vector<Letter>& its_post)
      : node(its_node), id(options.identity.member), post(its_post), replica(node.world(), std::move(options), machine, this, *this) {
    replica.start();
  }
  ~EvaluatingMember() override { static_cast<void>(node.crash(io::sim::CrashKind::process_kill)); }
  EvaluatingMember(const EvaluatingMember&) = delete;
  EvaluatingMember& operator=(const EvaluatingMember&) = delete;

  void start(TransportListener& its_listener) override { listener = &its_listener; }
  void send(base::MemberId to, raft::Message message) override { post.push_back({id, to, std::move(message)}); }
  void send_snapshot(base::MemberId /*to*/, const raft::Snapshot& /*snapshot*/, std::unique_ptr<SnapshotSource> /*source*/) override {
    ++snapshot_count;
  }
  void cancel_snapshot(base::MemberId /*to*/) override {}
  void stop() override {}
  void on_started() override {}
  void on_leader(base::MemberId /*leader*/) override {}
  void on_stopped(const base::Error& why) override { FAIL(why.detail); }

  io::sim::Node& node;
  const base::MemberId id;
  std::vector<Letter>& post;
  TransportListener* listener = nullptr;
  int snapshot_count = 0;
  EvaluatingMachine machine{node.world()};
  Replica replica;
};

struct EvaluatingCluster {
  explicit EvaluatingCluster(Options options = {}, bool has_switched = true) {
    options.configuration = {{{base::MemberId(1), false, ""}, {base::MemberId(2), false, ""}, {base::MemberId(3), false, ""}}};
    for (const raft::Member& member : options.configuration.members) {
      options.identity = {base::ClusterId(7), member.id};
      members.emplace_back(sim.add_node("m" + base::to_text(member.id)), options, post).machine.has_switched = has_switched;
    }
    run_for(5s);
  }

  void run_for(base::Duration duration) {
    for (; duration > 0ms; duration -= 1ms) {
      for (Letter& letter : std::exchange(post, {})) {
        TransportListener* const listener = members.at(letter.to.value() - 1).listener;
        const bool is_lost = listener == nullptr || cut_off.contains(letter.from) || cut_off.contains(letter.to);
        if (!is_lost) listener->on_message(letter.from, std::move(letter.message));
      }
      sim.run_for(1ms);
    }
  }
  EvaluatingMember& in_role(raft::Role role) {
    const auto found = std::ranges::find_if(
        members, [&](const EvaluatingMember& one) { return one.replica.status().role == role && !cut_off.contains(one.id); });
    REQUIRE(found != members.end());
    return *found;
  }
  EvaluatingMember& leader() { return in_role(raft::Role::leader); }
  EvaluatingMember& follower() { return in_role(raft::Role::follower); }
  Ticket& propose(EvaluatingMember& member, std::string_view command) {
    REQUIRE(member.replica.propose(command, {}, 0, tickets.emplace_back()).has_value());
    return tickets.back();
  }
  void check_all_have(const std::string& commands) const {
    for (const EvaluatingMember& member : members) CHECK_EQ(member.machine.commands, commands);
  }

  io::sim::Simulation sim{1};
  std::vector<Letter> post;
  std::set<base::MemberId> cut_off;
  std::deque<Ticket> tickets;
  std::deque<EvaluatingMember> members;
};

TEST_CASE("only the leader evaluates, and each command once") {
  EvaluatingCluster cluster;
  const Ticket& own = cluster.propose(cluster.leader(), "a");
  const Ticket& harmful = cluster.propose(cluster.leader(), "harmful");
  const Ticket& forwarded = cluster.propose(cluster.follower(), "b");
  cluster.run_for(1s);
  CHECK(own.is_applied);
  CHECK(forwarded.is_applied);
  CHECK_FALSE(harmful.is_applied);
  cluster.check_all_have("a b ");
  CHECK_EQ(cluster.leader().machine.evaluation_count, 2);
  CHECK_EQ(cluster.follower().machine.evaluation_count, 0);
}

TEST_CASE("held commands keep their order, and others pass them") {
  EvaluatingCluster cluster;
  cluster.leader().machine.is_holding = true;
  for (const char* const command : {"h1", "a", "h2", "b"}) cluster.propose(cluster.leader(), command);
  cluster.run_for(1s);
  cluster.check_all_have("a b ");
  cluster.leader().machine.is_holding = false;
  cluster.run_for(1s);
  cluster.check_all_have("a b h1 h2 ");
}

TEST_CASE("a held command is offered again only after a tick or an applied entry") {
  EvaluatingCluster cluster;
  EvaluatingMember& leader = cluster.leader();
  leader.machine.is_holding = true;
  for (int i = 0; i < 100; ++i) {
    cluster.propose(leader, "h");
    cluster.run_for(1ms);
  }
  CHECK_GE(leader.machine.hold_count, 100);
  CHECK_LE(leader.machine.hold_count, 200);
}

TEST_CASE("a leader searches many held commands in slices, and finds the one that may pass them") {
  constexpr int kHeldCount = 50'000;
  EvaluatingCluster cluster;
  EvaluatingMember& leader = cluster.leader();
  leader.machine.is_holding = true;
  for (int i = 0; i < kHeldCount; ++i) cluster.propose(leader, "h");
  cluster.propose(leader, "a");
  const io::Budget& budget = leader.node.world().loop.budget();
  for (int i = 0; i < 1000; ++i) {
    cluster.run_for(1ms);
    REQUIRE_LT(budget.spent(), io::kTurnMax);
  }
  CHECK_GE(leader.machine.hold_count, kHeldCount);
  cluster.check_all_have("a ");
}

TEST_CASE("held commands of other members have a limit, and leave room for the leader's own") {
  Options options;
  options.kept_bytes_max = 100'000;
  EvaluatingCluster cluster(options);
  cluster.leader().machine.is_holding = true;
  for (int i = 0; i < 30; ++i) {
    cluster.propose(cluster.follower(), "h" + std::string(10'000, 'x'));
    cluster.run_for(20ms);
  }
  cluster.propose(cluster.leader(), "a");
  cluster.run_for(1s);
  cluster.check_all_have("a ");
  cluster.leader().machine.is_holding = false;
  cluster.run_for(10s);
  CHECK_EQ(cluster.leader().machine.evaluation_count, 11);
}

TEST_CASE("a leader evaluates nothing that Raft has no room for") {
  Options options;
  options.kept_bytes_max = 100'000;
  EvaluatingCluster cluster(options);
  EvaluatingMember& leader = cluster.leader();
  cluster.cut_off = {leader.id};
  for (int i = 0; i < 9; ++i) cluster.propose(leader, "12345678" + std::string(10'000, 'x'));
  cluster.run_for(300ms);
  CHECK_EQ(leader.machine.evaluation_count, 5);
  cluster.cut_off.clear();
  cluster.run_for(3s);
  CHECK_EQ(leader.machine.evaluation_count, 9);
  CHECK(cluster.tickets.back().is_applied);
}

TEST_CASE("a leader that hands over forwards its commands as they were proposed") {
  EvaluatingCluster cluster;
  EvaluatingMember& first = cluster.leader();
  EvaluatingMember& second = cluster.follower();
  first.replica.transfer_leadership(second.id);
  cluster.propose(first, "a");
  cluster.run_for(1s);
  cluster.check_all_have("a ");
  CHECK_EQ(first.machine.evaluation_count, 0);
  CHECK_EQ(second.machine.evaluation_count, 1);
}

TEST_CASE("forwarded commands outlive the time between two leaders") {
  EvaluatingCluster cluster;
  EvaluatingMember& leader = cluster.leader();
  EvaluatingMember& successor = cluster.follower();
  leader.machine.is_holding = true;
  const Ticket& forwarded = cluster.propose(successor, "h");
  cluster.run_for(50ms);
  leader.replica.transfer_leadership(successor.id);
  while (leader.replica.status().role == raft::Role::leader) cluster.run_for(1ms);
  cluster.cut_off = {leader.id};
  cluster.run_for(300ms);
  cluster.cut_off.clear();
  cluster.run_for(1s);
  CHECK(forwarded.is_applied);
}

TEST_CASE("the outcome of a deposed leader is lost, and never forwarded") {
  EvaluatingCluster cluster;
  EvaluatingMember& first = cluster.leader();
  cluster.cut_off = {first.id};
  cluster.propose(first, "lost");
  cluster.run_for(5s);
  REQUIRE_EQ(first.machine.evaluation_count, 1);
  cluster.propose(cluster.leader(), "a");
  cluster.cut_off.clear();
  cluster.run_for(2s);
  cluster.check_all_have("a ");
}

TEST_CASE("followers allow an announced pause, and the usual timeout returns after it") {
  EvaluatingCluster cluster;
  EvaluatingMember& leader = cluster.leader();
  const base::Term term = leader.replica.status().term;
  cluster.propose(leader, "slow");
  cluster.run_for(20ms);
  REQUIRE_EQ(leader.machine.evaluation_count, 1);
  cluster.cut_off = {leader.id};
  cluster.run_for(6s);
  CHECK_EQ(cluster.follower().replica.status().term, term);
  cluster.run_for(5s);
  cluster.cut_off.clear();
  cluster.run_for(1s);

  cluster.propose(cluster.leader(), "slow");
  cluster.run_for(1s);
  const base::Term later = cluster.leader().replica.status().term;
  cluster.cut_off = {cluster.leader().id};
  cluster.run_for(4s);
  CHECK_GT(cluster.leader().replica.status().term, later);
}

TEST_CASE("a vote request from the leader itself ends its announced pause") {
  EvaluatingCluster cluster;
  EvaluatingMember& leader = cluster.leader();
  EvaluatingMember& follower = cluster.follower();
  cluster.propose(leader, "slow");
  cluster.run_for(20ms);
  cluster.cut_off = {leader.id};
  cluster.run_for(2s);
  REQUIRE(follower.replica.status().is_led);

  const Status own = leader.replica.status();
  follower.listener->on_message(leader.id, raft::VoteRequest{.term = own.term.next(), .is_pre_vote = true, .last = {own.term, own.last}});
  cluster.run_for(1ms);
  CHECK_FALSE(follower.replica.status().is_led);
}

TEST_CASE("a leader that holds commands back keeps its role while its store is healthy") {
  EvaluatingCluster cluster;
  EvaluatingMember& leader = cluster.leader();
  leader.machine.is_holding = true;
  cluster.propose(leader, "a");
  cluster.propose(leader, "h");
  cluster.run_for(10s);
  CHECK_EQ(cluster.leader().id, leader.id);
}

TEST_CASE("after the switch to outcomes, a member that lacks an earlier entry is offered a snapshot") {
  for (const bool switches : {false, true}) {
    CAPTURE(switches);
    EvaluatingCluster cluster({}, false);
    EvaluatingMember& late = cluster.follower();
    cluster.cut_off = {late.id};
    cluster.propose(cluster.leader(), "a");
    cluster.run_for(1s);
    cluster.leader().machine.has_switched = switches;
    cluster.propose(cluster.leader(), "b");
    cluster.run_for(1s);
    cluster.cut_off.clear();
    cluster.run_for(1s);
    CHECK_EQ(late.machine.commands, switches ? "" : "a b ");
    CHECK_EQ(cluster.leader().snapshot_count, switches ? 1 : 0);
  }
}

}  // namespace
}  // namespace replica
