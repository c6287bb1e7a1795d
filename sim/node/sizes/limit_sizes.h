// sim/node/sizes/limit_sizes.h: shrinks a member's batch and queue limits (core/node/tuning.h), so that runs reach them.
//
// Half of the seeds shrink some of the limits. A limit that the plan does not name has the daemon's value.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/node/config.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

// A field of `Limits`, whose value is drawn from [first, last).
template <typename Limits>
struct LimitRange {
  std::string_view name;
  std::uint64_t first;
  std::uint64_t last;
  std::uint64_t Limits::* field;
};

// Returns null if none has the name.
template <typename Limits, std::size_t kCount>
const LimitRange<Limits>* find_limit(const std::array<LimitRange<Limits>, kCount>& ranges, std::string_view name) {
  const auto found = std::ranges::find(ranges, name, &LimitRange<Limits>::name);
  return found == ranges.end() ? nullptr : &*found;
}

// Adds to plan.sizes.
void draw_limit_sizes(io::sim::Decisions& decisions, Plan& plan);
// Does the same for one limit of the application. The value is drawn from [first, last).
void draw_limit(io::sim::Decisions& decisions, std::string_view name, std::uint64_t first, std::uint64_t last, Plan& plan);

// Returns false if `name` is not one of these sizes.
bool use_limit_size(std::string_view name, std::uint64_t value, node::Tuning& tuning);

// Returns the name of a limit that is zero and would block all progress, or an empty string.
std::string_view zero_in(const node::Tuning& tuning);

}  // namespace sim
