// core/replica/rate_limiter.h: limits the rate at which proposals enter the log (lagging_follower.h explains why).
//
// It is a token bucket that holds one second's worth. A short burst passes immediately, and sustained load is spread evenly.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>

#include "core/base/assert.h"
#include "core/base/time.h"

namespace replica::inline lockstep_internal {

struct Rate {  // per second
  std::uint64_t entries = 0;
  std::uint64_t bytes = 0;
  friend bool operator==(const Rate&, const Rate&) = default;
};

class RateLimiter {
 public:
  static constexpr std::uint64_t kAny = std::numeric_limits<std::uint64_t>::max();

  // nullopt removes the limit.
  void set(std::optional<Rate> rate, base::Instant now) {
    ASSERT(!rate || (rate->entries > 0 && rate->bytes > 0));
    refill(now);
    if (rate && !rate_) entries_ = bytes_ = kSecond;  // start with a full bucket
    rate_ = rate;
  }
  const std::optional<Rate>& rate() const { return rate_; }

  // How much may be proposed now. An entry larger than the byte allowance may pass alone. Zero means that the caller must wait.
  Rate take_now(base::Instant now) {
    if (!rate_) return {kAny, kAny};
    refill(now);
    const Rate room{part(rate_->entries, entries_), part(rate_->bytes, bytes_)};
    return room.entries == 0 || room.bytes == 0 ? Rate{} : room;
  }
  void spend(std::uint64_t entries, std::uint64_t bytes) {
    if (!rate_) return;
    entries_ -= time_of(entries, rate_->entries);
    bytes_ = std::max(bytes_ - time_of(bytes, rate_->bytes), -kSecond);  // even the largest entry blocks the next for only a second
  }

  // Whether the queue should accept no more, because its last proposal already has to wait several seconds.
  bool is_too_long(std::uint64_t waiting_entries, std::uint64_t waiting_bytes) const {
    constexpr std::uint64_t kSeconds = 3;  // at least one entry passes per second, however large
    if (!rate_ || waiting_entries < kSeconds) return false;
    return waiting_entries > kSeconds * rate_->entries || waiting_bytes > kSeconds * rate_->bytes;
  }

 private:
  // Both allowances are stored as nanoseconds' worth of the rate.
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
