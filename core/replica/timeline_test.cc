#include "core/replica/timeline.h"

#include <doctest/doctest.h>

namespace replica {

namespace {
base::Instant after(std::int64_t milliseconds) { return base::Instant(std::chrono::milliseconds(milliseconds)); }
}  // namespace

TEST_CASE("an entry has the time of the first recorded index at or after it") {
  Timeline timeline;
  timeline.reached(Milestone::synced, base::LogIndex(3), after(10));
  timeline.reached(Milestone::synced, base::LogIndex(7), after(20));
  timeline.reached(Milestone::synced, base::LogIndex(7), after(30));
  CHECK(timeline.when(Milestone::synced, base::LogIndex(3)) == after(10));
  CHECK(timeline.when(Milestone::synced, base::LogIndex(4)) == after(20));
  CHECK(timeline.when(Milestone::synced, base::LogIndex(7)) == after(20));
  CHECK_FALSE(timeline.when(Milestone::synced, base::LogIndex(8)));
  CHECK_FALSE(timeline.when(Milestone::committed, base::LogIndex(3)));
}

TEST_CASE("an entry that another leader replaced has the time of its replacement") {
  Timeline timeline;
  timeline.reached(Milestone::appended, base::LogIndex(9), after(10));
  timeline.reached(Milestone::appended, base::LogIndex(5), after(20));
  timeline.reached(Milestone::appended, base::LogIndex(8), after(30));
  CHECK(timeline.when(Milestone::appended, base::LogIndex(5)) == after(20));
  CHECK(timeline.when(Milestone::appended, base::LogIndex(6)) == after(30));
}

TEST_CASE("old times are less exact, but never too early") {
  constexpr std::int64_t kCount = 100'000;
  Timeline timeline;
  for (std::int64_t i = 1; i <= kCount; ++i)
    timeline.reached(Milestone::committed, base::LogIndex(static_cast<std::uint64_t>(i)), after(i));
  for (const std::int64_t i : {std::int64_t{1}, std::int64_t{50'000}, kCount - 5000, kCount - 300, kCount}) {
    CAPTURE(i);
    const std::optional<base::Instant> when = timeline.when(Milestone::committed, base::LogIndex(static_cast<std::uint64_t>(i)));
    REQUIRE(when);
    CHECK(*when >= after(i));
    if (i >= kCount - 300) CHECK(*when == after(i));
  }
}

}  // namespace replica
