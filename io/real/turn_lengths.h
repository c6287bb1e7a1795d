// io/real/turn_lengths.h: a histogram of event loop turn durations, and the warning about slow turns.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "core/base/time.h"
#include "io/budget.h"
#include "io/observer.h"

namespace io::real::inline lockstep_internal {

class TurnLengths {
 public:
  // The bucket bounds start at 128 us and double. The last bucket has no upper bound.
  static constexpr std::size_t kCounts = 14;
  static constexpr base::Duration kFirst = std::chrono::microseconds(128);

  void add(base::Duration length);
  const std::array<std::uint64_t, kCounts>& counts() const { return counts_; }
  base::Duration longest() const { return longest_; }
  // Returns a text such as "128us:1200 256us:3 longer:0".
  std::string to_text() const;

 private:
  std::array<std::uint64_t, kCounts> counts_{};
  base::Duration longest_{};
};

// Logs a warning if the turn was long enough to delay other work noticeably.
void tell_if_long(base::Duration length, const Budget& done, io::Observer& observer);

}  // namespace io::real
