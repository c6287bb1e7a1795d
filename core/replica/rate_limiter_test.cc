#include "core/replica/rate_limiter.h"

#include <doctest/doctest.h>

namespace replica {

using namespace std::chrono_literals;

namespace {

constexpr base::Instant at(base::Duration since_start) { return base::Instant(since_start); }

// How many entries of `entry_bytes` pass in `seconds` under unlimited demand.
std::uint64_t taken(RateLimiter& pace, base::Instant from, int seconds, std::uint64_t entry_bytes) {
  std::uint64_t count = 0;
  for (base::Instant now = from; now < from + base::Duration(1s) * seconds; now = now + 5ms) {
    const Rate room = pace.take_now(now);
    if (room.entries == 0) continue;
    const std::uint64_t entries = std::min(room.entries, std::max<std::uint64_t>(room.bytes / entry_bytes, 1));
    pace.spend(entries, entries * entry_bytes);
    count += entries;
  }
  return count;
}

}  // namespace

TEST_CASE("without a rate nothing is limited") {
  RateLimiter pace;
  CHECK_EQ(pace.take_now(at(1s)), Rate{RateLimiter::kAny, RateLimiter::kAny});
  pace.spend(1'000'000, 1'000'000'000);
  CHECK_EQ(pace.take_now(at(1s)), Rate{RateLimiter::kAny, RateLimiter::kAny});
  CHECK_FALSE(pace.is_too_long(1'000'000, 1'000'000'000));
}

TEST_CASE("the lower of the entry and byte rates applies, with a burst of one second") {
  struct Case {
    Rate rate;
    std::uint64_t entry_bytes;
    std::uint64_t in_ten_seconds;
  };
  constexpr Case cases[] = {
      {{100, 1'000'000}, 100, 1100},
      {{10, 1'000'000}, 100, 110},
      {{100'000, 1'000'000}, 1000, 11'000},
      {{1'000'000'000, 1'000'000'000}, 1000, 11'000'000},
  };
  for (const Case& c : cases) {
    CAPTURE(c.rate.entries);
    RateLimiter pace;
    pace.set(c.rate, at(7s));
    const std::uint64_t count = taken(pace, at(7s), 10, c.entry_bytes);
    CHECK_GE(count, c.in_ten_seconds * 97 / 100);
    CHECK_LE(count, c.in_ten_seconds + 1);
    // Changing the rate does not refill the bucket.
    pace.set(Rate{c.rate.entries / 10, c.rate.bytes}, at(17s));
    CHECK_LE(taken(pace, at(17s), 1, c.entry_bytes), c.rate.entries / 10 + 1);
  }
}

TEST_CASE("one entry passes each second, however large it is") {
  RateLimiter pace;
  pace.set(Rate{100, 1000}, at(0s));
  const std::uint64_t count = taken(pace, at(0s), 20, 100'000'000);
  CHECK_GE(count, 19);
  CHECK_LE(count, 21);
}

TEST_CASE("the queue is limited to what can pass within a few seconds") {
  RateLimiter pace;
  pace.set(Rate{100, 10'000}, at(0s));
  CHECK_FALSE(pace.is_too_long(0, 0));
  CHECK_FALSE(pace.is_too_long(300, 3000));
  CHECK(pace.is_too_long(301, 3000));
  CHECK(pace.is_too_long(10, 30'001));
  CHECK_FALSE(pace.is_too_long(2, 30'001));  // large ones
  pace.set(std::nullopt, at(1s));
  CHECK_FALSE(pace.is_too_long(301, 30'001));
}

}  // namespace replica
