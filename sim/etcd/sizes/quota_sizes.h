// sim/etcd/sizes/quota_sizes.h: quotas small enough to be met, and members that compact by themselves every few seconds.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/etcd/config.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::etcd {

// Add to plan.sizes.
void draw_quota(io::sim::Decisions& decisions, Plan& plan);
void draw_auto_compaction(io::sim::Decisions& decisions, Plan& plan);

// Until the end of the run.
bool compacts_by_itself(const Plan& plan);

// False: the size is none of these.
bool use_room_size(std::string_view name, std::uint64_t value, ::etcd::ServerConfig& config);

}  // namespace sim::etcd
