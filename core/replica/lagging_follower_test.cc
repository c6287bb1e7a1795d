#include "core/replica/lagging_follower.h"

#include <doctest/doctest.h>

#include <functional>
#include <string>

namespace replica {

using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t kRoomBytes = 256U << 20U;
constexpr base::LogIndex kSnapshotAt{1'000'000};

// A follower that receives a snapshot of a given size, while clients write as fast as allowed, up to a given rate.
struct Run {
  explicit Run(std::uint64_t writers_per_second, std::uint64_t bytes = 1000) : wish(writers_per_second), entry_bytes(bytes) {}

  // A tenth of a second.
  void tick() {
    now = now + 100ms;
    recipient.sample(now, matched, last);
    pace = recipient.pace(now, last, {used_bytes(), kRoomBytes, entry_bytes});
    std::uint64_t count = wish / 10;
    if (pace) count = std::min({count, pace->entries / 10, std::max<std::uint64_t>(pace->bytes / 10 / entry_bytes, 1)});
    least = std::min(least, count * 10);
    last = last.plus(count);
    most_bytes = std::max(most_bytes, used_bytes());
  }
  void copy(std::uint64_t of_bytes, base::Duration takes) {
    recipient.reading()->progress.bytes = of_bytes;
    const auto ticks = static_cast<std::uint64_t>(takes / 100ms);
    for (std::uint64_t i = 1; i <= ticks; ++i) {
      recipient.reading()->progress.read_bytes = of_bytes / ticks * i;
      tick();
    }
    recipient.reading()->is_over = true;
  }
  void wait(base::Duration time) {
    for (; time > 0s; time -= 100ms) tick();
  }
  // Receives entries at this rate until it has caught up.
  bool follow(std::uint64_t entries_per_second, base::Duration at_most) {
    recipient.on_arrived(now);
    for (; at_most > 0s && !recipient.has_caught_up(); at_most -= 100ms) {
      matched = std::min(last, matched.plus(entries_per_second / 10));
      tick();
    }
    return recipient.has_caught_up();
  }

  std::uint64_t used_bytes() const { return last.since(matched) * entry_bytes; }

  std::uint64_t wish;
  std::uint64_t entry_bytes;
  base::Instant now{100s};
  base::LogIndex matched = kSnapshotAt;
  base::LogIndex last = kSnapshotAt;
  LaggingFollower recipient{kSnapshotAt, now};
  std::optional<Rate> pace;
  std::uint64_t least = ~std::uint64_t{0};  // the fewest entries written in one second
  std::uint64_t most_bytes = 0;
};

}  // namespace

TEST_CASE("slow writers are not throttled") {
  Run run(400);
  run.copy(4'000'000'000, 200s);
  run.wait(50s);
  CHECK(run.follow(20'000, 100s));
  CHECK_EQ(run.least, 400);
}

TEST_CASE("the WAL space lasts until the follower has caught up, and the write rate is even") {
  struct Case {
    std::string name;
    std::uint64_t writers;
    std::uint64_t entry_bytes;
    base::Duration copy, check;
    std::uint64_t follower;
  };
  const Case cases[] = {
      {"small ones", 10'000, 1000, 100s, 25s, 20'000},
      {"a long copy", 10'000, 1000, 600s, 150s, 20'000},
      {"large ones", 1000, 10'000, 100s, 25s, 5000},
      {"a long check", 10'000, 1000, 100s, 70s, 20'000},
      {"a quick check", 10'000, 1000, 100s, 1s, 20'000},
      {"a member that takes the log slower than it may grow", 10'000, 1000, 20s, 5s, 5000},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    Run run(c.writers, c.entry_bytes);
    run.copy(4'000'000'000, c.copy);
    const std::uint64_t least_of_copy = run.least;
    run.wait(c.check);
    REQUIRE(run.follow(c.follower, 300s));
    CHECK_LE(run.most_bytes, kRoomBytes);
    // Within a factor of what an even pace would have been.
    const std::uint64_t even = kRoomBytes / 4 * 3 / c.entry_bytes / static_cast<std::uint64_t>(c.copy / 1s);
    CHECK_GE(least_of_copy, std::min(c.writers, even / 2));
  }
}

TEST_CASE("writes are not throttled for a follower that is stalled or far too slow") {
  Run stalled(10'000);
  stalled.copy(4'000'000'000, 5s);
  CHECK(stalled.pace);
  stalled.recipient.reading()->is_over = false;
  Run other(10'000);
  other.recipient.reading()->progress = {1, 4'000'000'000, 0, 0};
  other.wait(4s);
  CHECK_FALSE(other.pace);  // a first byte, and nothing more for seconds

  Run slow(1);
  slow.copy(4'000'000'000, 4000s);
  CHECK_EQ(slow.least, 0);  // 0.1 per second, the rate that the writers wanted
  Run endless(1000);
  endless.recipient.reading()->progress.bytes = 4'000'000'000;
  for (int i = 0; i < 50; ++i) {
    endless.recipient.reading()->progress.read_bytes += 100'000;  // over an hour
    endless.tick();
    CHECK_FALSE(endless.pace);
  }

  Run unknown(1000);
  for (int i = 0; i < 50; ++i) {
    unknown.recipient.reading()->progress.read_bytes += 100'000;  // the total is unknown
    unknown.tick();
    CHECK_FALSE(unknown.pace);
  }
}

TEST_CASE("the floor is 1/2000 of the WAL space per second") {
  Run run(10'000);
  run.copy(4'000'000'000, 20s);
  // Verifying the snapshot takes longer than estimated.
  run.wait(40s);
  CHECK_GE(run.least, kRoomBytes / 2000 / run.entry_bytes / 10 * 10);
  run.wait(60s);
  CHECK_FALSE(run.pace);  // it appears to be stalled
}

TEST_CASE("the store's limit on pinned pages throttles writes too") {
  Run run(1000, 10);
  SourceProgress& progress = run.recipient.reading()->progress;
  progress = {0, 1'000'000'000, 64U << 20U, std::uint64_t{4} << 30U};
  for (int i = 0; i < 1000; ++i) {
    progress.read_bytes += 1'000'000;
    progress.pinned_bytes = (64U << 20U) + run.last.since(kSnapshotAt) * 100'000;
    run.tick();
    REQUIRE_LT(progress.pinned_bytes, progress.pinned_bytes_max);
  }
  CHECK_LT(run.least, 500);
  CHECK_GE(run.least, 100);
  CHECK_GE(run.last.since(kSnapshotAt), 30'000);  // most of what the store allows
}

}  // namespace replica
