// sim/probes.h: the coverage probes of a workload, as opposed to those in Lockstep's own code (core/base/mark.h).
#pragma once

#include <string_view>

namespace sim::inline lockstep_internal {

// A count of a run (SystemUnderTest::counts()) whose name begins with this is such a probe. `sim` lists those that are zero in all runs.
inline constexpr std::string_view kProbePrefix = "probe: ";

// The rest of such a name is a sentence that summaries print. It fails no run.
inline constexpr std::string_view kWarningPrefix = "warning: ";

}  // namespace sim
