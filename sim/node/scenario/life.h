// sim/node/scenario/life.h: draws the whole life of a cluster, for any application.
//
// The other scenarios each combine a few features. This one draws each of them independently, so that every pair meets: repairs, membership
// changes, renewals, an upgrade from any release with a rollback, and the application's clients. At the end, the last backup is restored
// (sim/node/backup/restored_cluster.h). A setting has its shipped default more often than any other value.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string_view>

#include "sim/node/scenario/run_kind.h"

namespace sim::inline lockstep_internal {

// Fills a plan that has only its scenario's name and its seed. `old_levels` are the feature levels of the earlier builds.
void draw_life(io::sim::Decisions& decisions, const DrawWorkload& workload, std::span<const std::uint32_t> old_levels, Plan& plan);

// Calls `draw` in half of the seeds. As in a focused run, that function then draws its clients for certain.
void draw_independently(io::sim::Decisions& decisions, std::string_view feature, Plan& plan, const std::function<void()>& draw);

// Sets the size to `at`, and restarts the first `count` machines one after the other from then on. Returns when that ends.
base::Duration add_rollout(io::sim::Decisions& decisions, std::string_view size, base::Duration at, std::uint32_t count, Plan& plan);

}  // namespace sim
