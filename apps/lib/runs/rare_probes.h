// apps/lib/runs/rare_probes.h: the coverage probes that a few hundred runs are likely to miss, each with the reason.
//
// Any other probe that a batch never reaches needs attention: either no plan produces its conditions, or its branch is dead code.
#pragma once

#include <string_view>

#include "core/base/mark.h"

namespace runs::inline lockstep_internal {

// The conditions that must coincide to reach the probe. Empty if the probe is not rare.
std::string_view why_rare(base::Mark mark);

}  // namespace runs
