// apps/runs/rare_probes.h: marks that a few hundred runs may well miss, each with its reason.
//
// Whatever else a batch never reaches is a finding: no plan draws what it takes, or the branch cannot be reached and should go.
#pragma once

#include <string_view>

#include "core/base/mark.h"

namespace runs {

// What has to come together for it; empty: nothing special.
std::string_view luck_for(base::Mark mark);

}  // namespace runs
