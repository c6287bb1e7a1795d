// sim/etcd/sizes/check_sizes.h: the sizes that set how often etcd members compare the hashes of their keys, and check a downgrade.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/etcd/config.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::etcd::inline lockstep_internal {

// Adds to plan.sizes.
void draw_etcd_check_sizes(io::sim::Decisions& decisions, Plan& plan);
// Returns false if `name` is not one of these sizes.
bool use_etcd_check_size(std::string_view name, std::uint64_t value, ::etcd::ServerConfig& config);

}  // namespace sim::etcd
