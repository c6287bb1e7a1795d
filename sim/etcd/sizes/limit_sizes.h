// sim/etcd/sizes/limit_sizes.h: how much a member does at once, and lets wait, so small that it happens in runs (core/etcd/limits.h).
//
// Half of the seeds has some of them. What no plan names is as in a daemon.
#pragma once

#include <string_view>

#include "core/etcd/config.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::etcd {

// Adds to plan.sizes.
void draw_limit_sizes(io::sim::Decisions& decisions, Plan& plan);

// False: it has another name.
bool use_bound_size(std::string_view name, std::uint64_t value, ::etcd::ServerConfig& config);

// The name of one that is zero, with which nothing would ever go on; empty when there is none.
std::string_view zero_in(const ::etcd::Limits& limits);

}  // namespace sim::etcd
