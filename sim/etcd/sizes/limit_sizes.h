// sim/etcd/sizes/limit_sizes.h: shrinks a member's batch and queue limits (core/etcd/limits.h), so that runs reach them.
//
// Half of the seeds shrink some of the limits. A limit that the plan does not name has the daemon's value.
#pragma once

#include <string_view>

#include "core/etcd/config.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::etcd {

// Adds to plan.sizes.
void draw_limit_sizes(io::sim::Decisions& decisions, Plan& plan);

// Returns false if `name` is not one of these sizes.
bool use_limit_size(std::string_view name, std::uint64_t value, ::etcd::ServerConfig& config);

// Returns the name of a limit that is zero and would block all progress, or an empty string.
std::string_view zero_in(const ::etcd::Tuning& tuning);

}  // namespace sim::etcd
