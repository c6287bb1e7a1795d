// apps/lib/runs/isolated_shrink.h: shrinks a trace, with each candidate in a process of its own.
#pragma once

#include <cstdint>

#include "apps/lib/runs/child_process.h"
#include "sim/plan/shrink.h"
#include "sim/plan/trace.h"
#include "sim/system_under_test.h"

namespace runs::inline lockstep_internal {

struct ShrinkLimits {
  std::uint64_t runs = 0;
  double cpu_seconds = 0;  // 0: no limit
  double hang_seconds = kHangSeconds;
};

struct SmallerTrace {
  sim::Trace trace;
  std::uint64_t runs = 0;
};

// The result fails in the same way; it may be `failing` itself. Requires: `failing` has the verdict that this build gives it.
SmallerTrace shrink_isolated(const sim::Scenario& scenario, const sim::Trace& failing, const ShrinkLimits& limits,
                             sim::ShrinkProgress* progress);

}  // namespace runs
