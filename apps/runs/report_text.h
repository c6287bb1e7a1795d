// apps/runs/report_text.h: a short run as text, for a terminal.
#pragma once

#include <string>

#include "sim/report/story.h"

namespace runs::inline lockstep_internal {

// One line for each fault and client operation, in the order of time. Empty if there are more than fit on a screen.
std::string report_text(const sim::Story& story);

}  // namespace runs
