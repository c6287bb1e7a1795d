// core/etcd/lease/expiry_spread.h: spreads out the expiry of leases that a new leader restarts at the same instant.
//
// At most `per_second` leases expire in each second. A lease whose second is full moves to the next second that is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

namespace etcd::inline lockstep_internal {

class ExpirySpread {
 public:
  explicit ExpirySpread(std::size_t per_second) : per_second_(per_second) {}

  // Takes a slot in the first second at or after `wanted` that is not full, and returns that second.
  std::int64_t place(std::int64_t wanted) {
    std::int64_t free = wanted;
    for (auto full = find_full(free); full != seconds_.end(); full = find_full(free)) free = full->second.next;
    // Path compression: the next search from any of these seconds takes one step.
    for (std::int64_t passed = wanted; passed != free;) passed = std::exchange(seconds_.at(passed).next, free);
    Second& found = seconds_[free];
    ++found.count;
    found.next = free + 1;
    return free;
  }

 private:
  struct Second {
    std::size_t count = 0;
    std::int64_t next = 0;  // if this second is full, so are all up to `next`
  };
  std::map<std::int64_t, Second>::iterator find_full(std::int64_t at) {
    const auto found = seconds_.find(at);
    return found != seconds_.end() && found->second.count == per_second_ ? found : seconds_.end();
  }

  const std::size_t per_second_;
  std::map<std::int64_t, Second> seconds_;
};

}  // namespace etcd
