// io/fresh_memory.h: the budget cost of copying into memory that the process has not used before.
//
// The kernel clears each page when it is first written to, which takes several times as long as the copy.
#pragma once

#include <cstddef>
#include <cstdint>

#include "io/budget.h"
#include "io/work_list.h"

namespace io::inline lockstep_internal {

inline void pay_for_fresh_copy(Budget& budget, std::size_t bytes) {
  constexpr std::uint64_t kTimesAsLong = 6;
  budget.pay(Work::kilobyte, kTimesAsLong * bytes / 1024);
}

}  // namespace io
