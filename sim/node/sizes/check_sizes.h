// sim/node/sizes/check_sizes.h: the sizes that set how often members compare their states, and how fast they scrub their stores.
//
// If a plan has none of these sizes, members compare their states but do not scrub. A member that runs into damage then stops without an
// alarm.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/node/config.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

// Fills plan.sizes.
void draw_check_sizes(io::sim::Decisions& decisions, Plan& plan);
// Returns false if `name` is not one of these sizes.
bool use_check_size(std::string_view name, std::uint64_t value, node::Config& config, node::Tuning& tuning);

// Whether the members scrub their whole stores repeatedly.
bool looks_for_rot(const Plan& plan);

// Makes the members of a plan renew their flight recordings, with planned restarts.
void draw_renewals(io::sim::Decisions& decisions, Plan& plan);
std::optional<base::Duration> renewal_period(const Plan& plan);

}  // namespace sim
