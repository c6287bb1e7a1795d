// sim/etcd/sizes/quota_sizes.h: the sizes for quotas that a run can reach, and for auto-compaction every few seconds.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/etcd/config.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::etcd::inline lockstep_internal {

// These functions add to plan.sizes.
void draw_quota(io::sim::Decisions& decisions, Plan& plan);
void draw_auto_compaction(io::sim::Decisions& decisions, Plan& plan);

// Whether auto-compaction is enabled. It runs until the end of the run.
bool compacts_by_itself(const Plan& plan);

// Returns false if `name` is not one of these sizes.
bool use_quota_size(std::string_view name, std::uint64_t value, ::etcd::ServerConfig& config);

}  // namespace sim::etcd
