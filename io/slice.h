// io/slice.h: the part of a long task that runs in one turn.
//
// A task always does one small step, and continues until its slice is over. Steps are charged to the turn's budget, and those charges end
// the slice. Use it as `do step(); while (!slice.is_over())` or as `while (slice.take(kind)) step()`.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <utility>

#include "io/budget.h"

namespace io::inline lockstep_internal {

class Slice {
 public:
  static constexpr std::uint64_t kNoLimit = std::numeric_limits<std::uint64_t>::max();

  // A full share, regardless of what others have spent in this turn. Use it where only one task at a time gets a slice. `steps_max` ends it
  // sooner, so that runs with little data also have several slices. `factor` is the number of shares.
  explicit Slice(Budget& budget, std::uint64_t steps_max = kNoLimit, std::uint64_t factor = 1)
      : Slice(budget, budget.spent() + kTurnShare * static_cast<std::int64_t>(factor), steps_max) {}
  // The rest of the turn's share, which may be nothing. Use it where any amount of work may arrive in one turn.
  static Slice of_the_rest(Budget& budget, std::uint64_t steps_max = kNoLimit) { return {budget, kTurnShare, steps_max}; }
  // Like of_the_rest(), but with a small minimum. Use it for long tasks that must finish however busy the loop is.
  static Slice beside_others(Budget& budget, std::uint64_t steps_max = kNoLimit) {
    return {budget, std::max(kTurnShare, budget.spent() + kTurnShare / 5), steps_max};
  }
  // Returns a slice without a limit, for tests and for work that is known to be small.
  static Slice unlimited(Budget& budget) { return {budget, base::Duration::max(), kNoLimit}; }

  bool is_over() const { return budget_.spent() >= end_ || steps() >= steps_max_; }
  // Charges one more step; the first always succeeds. Returns false if the slice is over, and the task must continue on a later turn.
  template <typename Kind>
  bool take(const Kind& kind) {
    if (std::exchange(has_taken_, true) && is_over()) return false;
    budget_.pay(kind);
    return true;
  }
  // How many steps of this kind still fit, at least one.
  template <typename Kind>
  std::uint64_t left(const Kind& kind) const {
    const std::int64_t in_time = (end_ - budget_.spent()).count() / price_of(kind);
    const std::uint64_t in_steps = steps_max_ - std::min(steps_max_, steps());
    return std::max<std::uint64_t>(1, std::min(in_time < 1 ? 1 : static_cast<std::uint64_t>(in_time), in_steps));
  }

 private:
  Slice(Budget& budget, base::Duration end, std::uint64_t steps_max)
      : budget_(budget), end_(end), steps_max_(steps_max), steps_before_(budget.steps()) {}

  std::uint64_t steps() const { return budget_.steps() - steps_before_; }

  Budget& budget_;
  const base::Duration end_;
  const std::uint64_t steps_max_;
  const std::uint64_t steps_before_;
  bool has_taken_ = false;
};

}  // namespace io
