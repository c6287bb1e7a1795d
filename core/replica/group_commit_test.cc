#include "core/replica/group_commit.h"

#include <doctest/doctest.h>

#include <chrono>

namespace replica::inline lockstep_internal {

namespace {

constexpr GroupCommit::Options kGroupOptions{std::chrono::milliseconds(1), 16, 1000};

base::Instant at_microsecond(int microseconds) { return base::Instant() + std::chrono::microseconds(microseconds); }

// One proposal was appended at 0, and a second one has arrived before its commit.
GroupCommit with_second_proposal() {
  GroupCommit group(kGroupOptions);
  REQUIRE(!group.hold_until({.queued_entries = 1}, at_microsecond(0)));
  REQUIRE(group.hold_until({.uncommitted_entries = 1, .queued_entries = 1}, at_microsecond(10)) == at_microsecond(1000));
  return group;
}

}  // namespace

TEST_CASE("a lone client never waits for a group commit") {
  GroupCommit group(kGroupOptions);
  for (int time = 0; time < 3000; time += 100) {
    CHECK(!group.hold_until({.queued_entries = 1}, at_microsecond(time)));
    CHECK(!group.hold_until({.uncommitted_entries = 1}, at_microsecond(time + 50)));
    CHECK(!group.hold_until({}, at_microsecond(time + 90)));
  }
}

TEST_CASE("a group commit ends when every client has proposed") {
  GroupCommit group = with_second_proposal();
  CHECK(group.hold_until({.queued_entries = 1}, at_microsecond(400)) == at_microsecond(1000));
  CHECK(!group.hold_until({.queued_entries = 2}, at_microsecond(450)));
}

TEST_CASE("a group commit waits only once for a client that has left") {
  GroupCommit group = with_second_proposal();
  CHECK(!group.hold_until({.queued_entries = 1}, at_microsecond(1000)));
  CHECK(!group.hold_until({.queued_entries = 1}, at_microsecond(1100)));
}

TEST_CASE("a group commit ends at its deadline, even if the previous batch is not committed") {
  GroupCommit group = with_second_proposal();
  CHECK(group.hold_until({.uncommitted_entries = 1, .queued_entries = 2}, at_microsecond(999)) == at_microsecond(1000));
  CHECK(!group.hold_until({.uncommitted_entries = 1, .queued_entries = 2}, at_microsecond(1000)));
}

TEST_CASE("a group commit is shorter in a fast cluster") {
  GroupCommit group = with_second_proposal();
  CHECK(group.hold_until({.queued_entries = 1}, at_microsecond(50)) == at_microsecond(150));
  CHECK(group.hold_until({.queued_entries = 1}, at_microsecond(149)) == at_microsecond(150));
}

TEST_CASE("a full batch does not wait for a group commit") {
  CHECK(!with_second_proposal().hold_until({1, kGroupOptions.full_entries, 0}, at_microsecond(20)));
  CHECK(!with_second_proposal().hold_until({1, 2, kGroupOptions.full_bytes}, at_microsecond(20)));
}

}  // namespace replica
