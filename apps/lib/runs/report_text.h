// apps/lib/runs/report_text.h: a run in the terms of its application, without Raft's messages.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "sim/report/story.h"

namespace runs::inline lockstep_internal {

// The faults, the clients' operations and a service's steps, in the order of time. It keeps the last `count_max`, after a line that says so.
std::vector<sim::StoryStep> application_steps(const sim::Story& story, std::size_t count_max);

// Formats application_steps() for a terminal. Without a service's steps, it is empty if there are more than fit on a screen.
std::string report_text(const sim::Story& story);

}  // namespace runs
