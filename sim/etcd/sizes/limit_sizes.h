// sim/etcd/sizes/limit_sizes.h: shrinks etcd's limits (core/etcd/limits.h) in the seeds that shrink the node's.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/etcd/config.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::etcd::inline lockstep_internal {

// Adds to plan.sizes.
void draw_etcd_limits(io::sim::Decisions& decisions, Plan& plan);

// Returns false if `name` is not one of these sizes.
bool use_etcd_limit(std::string_view name, std::uint64_t value, ::etcd::ServerConfig& config);

// Returns the name of a limit that is zero and would block all progress, or an empty string.
std::string_view zero_in(const ::etcd::Limits& limits);

}  // namespace sim::etcd
