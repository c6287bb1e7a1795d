// The bootstrap check (bootstrap_check.h), between whole members.
#include <doctest/doctest.h>

#include <cstddef>
#include <memory>
#include <string>

#include "core/peer/test_members.h"

namespace peer::testing::members {
namespace {

// No member runs until start(). The state is the sum of the commands' sizes.
struct BootstrapFixture : Group {
  explicit BootstrapFixture(std::size_t count) : Group(count) {}

  io::sim::Node& node(std::size_t member) { return *sim.nodes()[member]; }
  void start(std::size_t member) { machines[member]->start({.members = machines[member]->addresses}); }
  void start_all() {
    for (std::size_t member = 0; member < machines.size(); ++member) start(member);
    wait_until_all_know_a_leader();
  }
  void crash(std::size_t member, io::sim::CrashKind kind = io::sim::CrashKind::process_kill) {
    static_cast<void>(node(member).crash(kind));
    machines[member].reset();
  }
  void restart(std::size_t member) {
    node(member).restart();
    machines[member] = std::make_unique<Machine>(node(member), member + 1, machines.size());
    start(member);
  }
  void restart_empty(std::size_t member) {
    node(member).wipe_disk();
    restart(member);
  }

  bool has_wal(std::size_t member) { return node(member).world().disk.exists("wal").value(); }
  bool is_refused(std::size_t member) {
    const Machine& machine = *machines[member];
    return sim.run_until([&] { return machine.stopped.has_value(); }, 10s) && !has_wal(member) &&
           machine.stop_detail.contains("has already been bootstrapped");
  }
  void wait_until_it_knows_a_leader(std::size_t member) {
    REQUIRE(sim.run_until([&] { return machines[member]->leader != base::MemberId::none; }, 10s));
  }
  void wait_until_all_know_a_leader() {
    for (std::size_t member = 0; member < machines.size(); ++member) {
      if (machines[member] != nullptr) wait_until_it_knows_a_leader(member);
    }
  }
  // Adds 1 to the state, and returns the response.
  std::string increment(std::size_t member) {
    Waiting waiting;
    REQUIRE(machines[member]->member.replica().propose("1", "", 0, waiting));
    REQUIRE(sim.run_until([&] { return waiting.response || waiting.refusal; }, 5s));
    return waiting.response.value_or("refused");
  }
};

TEST_CASE("a member that lost its disk waits while the others are down, and is refused by one that lacks the last write") {
  BootstrapFixture f(3);
  f.start_all();
  f.sim.run_for(1s);
  f.crash(2, io::sim::CrashKind::power_loss);
  f.sim.run_for(5s);
  REQUIRE_EQ(f.increment(0), "1");
  f.crash(0);
  f.crash(1);
  f.restart_empty(1);
  f.sim.run_for(60s);
  CHECK_FALSE(f.has_wal(1));
  CHECK_FALSE(f.machines[1]->stopped);

  SUBCASE("it can dial that member") {}
  SUBCASE("it can only be dialled") { f.sim.network().set_dialing(f.node(1).host(), f.node(2).host(), io::sim::Dialing::refused); }
  f.restart(2);
  CHECK(f.is_refused(1));
  CHECK(f.node(1).world().disk.list("")->empty());

  f.crash(1);
  f.restart(0);
  f.wait_until_all_know_a_leader();
  CHECK_EQ(f.increment(2), "2");
}

TEST_CASE("one objection outweighs a majority that has never seen the member") {
  BootstrapFixture f(3);
  f.start(0);
  f.start(1);
  f.wait_until_it_knows_a_leader(1);
  f.sim.run_for(1s);
  f.crash(1);
  f.start(2);
  f.wait_until_all_know_a_leader();
  f.restart_empty(1);
  CHECK(f.is_refused(1));
}

TEST_CASE("founders start in any order, as soon as they are a majority") {
  for (const std::size_t count : {2U, 3U, 4U, 5U}) {
    CAPTURE(count);
    BootstrapFixture f(count);
    for (std::size_t started = 1; started <= count; ++started) {
      f.start(count - started);
      f.sim.run_for(started == 1 ? 100s : 3s);
      for (std::size_t member = count - started; member < count; ++member) CHECK_EQ(f.has_wal(member), started > count / 2);
    }
    CHECK_EQ(f.increment(0), "1");
  }
}

TEST_CASE("a founder that can dial no other member starts, first or last") {
  for (const std::size_t first : {0U, 2U}) {
    CAPTURE(first);
    BootstrapFixture f(3);
    for (const std::size_t other : {1U, 2U}) f.sim.network().set_dialing(f.node(0).host(), f.node(other).host(), io::sim::Dialing::silent);
    f.start(first);
    f.start(1);
    f.wait_until_it_knows_a_leader(first);
    f.wait_until_it_knows_a_leader(1);
    f.start(2 - first);
    f.wait_until_all_know_a_leader();
    CHECK_EQ(f.increment(0), "1");
  }
}

TEST_CASE("a member that waits for a majority can be stopped") {
  for (const base::Duration after : {base::Duration(), base::Duration(2s)}) {
    BootstrapFixture f(3);
    f.start(0);
    if (after > 0s) f.sim.run_for(after);
    Done done;
    f.machines[0]->member.leave(done);
    CHECK(f.sim.run_until([&] { return done.is_done; }, 1s));
  }
}

TEST_CASE("a member with a full disk takes part, and records its peers once there is space") {
  BootstrapFixture f(3);
  f.start(0);
  f.start(1);
  f.wait_until_it_knows_a_leader(0);
  f.sim.run_for(1s);
  f.node(0).disk_faults().is_full = true;
  f.start(2);
  f.wait_until_all_know_a_leader();
  f.sim.run_for(3s);
  CHECK_FALSE(f.node(0).is_durable(SeenPeers::path_of(base::MemberId(3))));

  f.node(0).disk_faults().is_full = false;
  f.sim.run_for(2s);
  CHECK(f.node(0).is_durable(SeenPeers::path_of(base::MemberId(3))));
}

TEST_CASE("a record of peers without a WAL is left over from another cluster") {
  BootstrapFixture f(2);
  io::Disk& disk = f.node(0).world().disk;
  REQUIRE(disk.create_directory(SeenPeers::kDirectory));
  REQUIRE(disk.open_page_file(SeenPeers::path_of(base::MemberId(2)), io::Open::create));
  f.start(0);
  f.sim.run_for(1s);
  CHECK(disk.list(SeenPeers::kDirectory)->empty());
  f.start(1);
  f.wait_until_all_know_a_leader();
}

TEST_CASE("the members of another cluster do not confirm that a member is new") {
  BootstrapFixture f(3);
  f.start(0);
  f.start(1);
  f.wait_until_it_knows_a_leader(0);
  f.machines[2]->options.identity.cluster = base::ClusterId(8);
  f.start(2);
  f.sim.run_for(10s);
  CHECK_FALSE(f.has_wal(2));
}

TEST_CASE("a server that does not know the bootstrap check does not confirm that a member is new") {
  BootstrapFixture f(3);
  rpc::Server stranger(f.node(1).world(), {});
  REQUIRE(stranger.listen({"m2", kPort}));
  f.start(0);
  f.sim.run_for(10s);
  CHECK_FALSE(f.has_wal(0));
}

TEST_CASE("a proposal waits for the connection to the leader, and is not lost when a dialled connection replaces a reverse one") {
  BootstrapFixture f(3);
  f.start_all();
  const std::size_t leader = f.machines[0]->leader.value() - 1;
  const std::size_t follower = (leader + 1) % 3;
  const io::sim::Host& from = f.node(follower).host();
  const io::sim::Host& to = f.node(leader).host();
  f.sim.network().set_dialing(from, to, io::sim::Dialing::refused);
  f.sim.network().reset_connections(from, to);
  f.sim.run_for(20ms);
  REQUIRE_EQ(f.increment(follower), "1");

  f.sim.network().set_dialing(from, to, io::sim::Dialing::works);
  const io::sim::VirtualTime until = f.sim.now() + 1200ms;
  for (int sum = 2; f.sim.now() < until; ++sum) REQUIRE_EQ(f.increment(follower), std::to_string(sum));
}

}  // namespace
}  // namespace peer::testing::members
