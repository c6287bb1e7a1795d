// core/replica/rate_limiter.h: lets proposals into the log at a rate, while one is set (lagging_follower.h says why).
//
// What is not used is saved up for a second. So a burst goes through, and a flood is spread out evenly.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>

#include "core/base/assert.h"
#include "core/base/time.h"

namespace replica {

struct Rate {  // in a second
  std::uint64_t entries = 0;
  std::uint64_t bytes = 0;
  friend bool operator==(const Rate&, const Rate&) = default;
};

class RateLimiter {
 public:
  static constexpr std::uint64_t kAny = std::numeric_limits<std::uint64_t>::max();

  // None: as fast as anybody likes.
  void set(std::optional<Rate> rate, base::Instant now) {
    ASSERT(!rate || (rate->entries > 0 && rate->bytes > 0));
    refill(now);
    if (rate && !rate_) entries_ = bytes_ = kSecond;  // the first second's
    rate_ = rate;
  }
  const std::optional<Rate>& rate() const { return rate_; }

  // What may go now; one that has more bytes goes alone. 0: nothing before a little later.
  Rate take_now(base::Instant now) {
    if (!rate_) return {kAny, kAny};
    refill(now);
    const Rate room{part(rate_->entries, entries_), part(rate_->bytes, bytes_)};
    return room.entries == 0 || room.bytes == 0 ? Rate{} : room;
  }
  void spend(std::uint64_t entries, std::uint64_t bytes) {
    if (!rate_) return;
    entries_ -= time_of(entries, rate_->entries);
    bytes_ = std::max(bytes_ - time_of(bytes, rate_->bytes), -kSecond);  // however large it was, another goes after a second
  }

  // So many wait, and no more should: the last of them waits for some seconds.
  bool is_too_long(std::uint64_t waiting_entries, std::uint64_t waiting_bytes) const {
    constexpr std::uint64_t kSeconds = 3;  // in each of which one goes, however large
    if (!rate_ || waiting_entries < kSeconds) return false;
    return waiting_entries > kSeconds * rate_->entries || waiting_bytes > kSeconds * rate_->bytes;
  }

 private:
  // Both are kept as time: so much of the rate has been saved up.
  static constexpr std::int64_t kSecond = 1'000'000'000;
  static std::uint64_t part(std::uint64_t rate, std::int64_t time) {
    if (time <= 0) return 0;
    return rate / kSecond * static_cast<std::uint64_t>(time) + rate % kSecond * static_cast<std::uint64_t>(time) / kSecond;
  }
  static std::int64_t time_of(std::uint64_t amount, std::uint64_t rate) {
    constexpr std::uint64_t kMost = 100;  // seconds
    if (amount / kMost >= rate) return static_cast<std::int64_t>(kMost) * kSecond;
    return static_cast<std::int64_t>(amount / rate * kSecond + amount % rate * kSecond / rate);
  }
  void refill(base::Instant now) {
    const std::int64_t passed = std::min((now - at_).count(), kSecond);
    entries_ = std::min(entries_ + passed, kSecond);
    bytes_ = std::min(bytes_ + passed, kSecond);
    at_ = now;
  }

  std::optional<Rate> rate_;
  base::Instant at_;
  std::int64_t entries_ = 0;
  std::int64_t bytes_ = 0;
};

}  // namespace replica
