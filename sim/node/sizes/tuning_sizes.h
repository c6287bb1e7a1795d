// sim/node/sizes/tuning_sizes.h: varies flow control, batch sizes in bytes, retry intervals and timeouts, in every scenario.
//
// With any of these values a cluster without faults stays healthy. A size that the plan does not name has the daemon's value.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/node/tuning.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

// Adds to plan.sizes. Two seeds in five vary about half of these sizes.
void draw_tuning_sizes(io::sim::Decisions& decisions, Plan& plan);
// Does the same for one size of the application. The value is drawn from [first, last), and each order of magnitude is equally likely.
void draw_tuning_size(io::sim::Decisions& decisions, std::string_view name, std::uint64_t first, std::uint64_t last, Plan& plan);

// Returns false if `name` is not one of these sizes.
bool use_tuning_size(std::string_view name, std::uint64_t value, node::Tuning& tuning);

// Returns the name of such a size that the plan sets to zero, or an empty string.
std::string_view zero_tuning_size(const Plan& plan);

}  // namespace sim
