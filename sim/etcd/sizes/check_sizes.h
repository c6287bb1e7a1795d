// sim/etcd/sizes/check_sizes.h: how often the members of a run compare themselves, and how fast they look for what has rotted.
//
// Members whose plan says nothing of it compare their states, and read nothing for that: whoever finds damage by chance ends without an alarm.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/etcd/config.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::etcd {

// Fills plan.sizes.
void draw_check_sizes(io::sim::Decisions& decisions, Plan& plan);
// False: it is none of these.
bool use_check_size(std::string_view name, std::uint64_t value, ::etcd::ServerConfig& config);

// The members read their whole stores again and again.
bool looks_for_rot(const Plan& plan);

}  // namespace sim::etcd
