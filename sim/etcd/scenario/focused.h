// sim/etcd/scenario/focused.h: short, dense runs of one feature, or of a pair.
//
// In other runs each feature is an independent coin flip, so most of their time goes to features that a given bug does not involve.
#pragma once

#include <cstdint>
#include <string_view>

#include "io/sim/decisions.h"
#include "sim/node/scenario/run_kind.h"
#include "sim/plan/plan.h"

namespace sim::etcd::inline lockstep_internal {

// One of sim/node/scenario/shapes.h.
using DrawShape = void (*)(io::sim::Decisions&, const DrawWorkload&, Plan&);

Plan draw_focused(std::string_view scenario, std::uint64_t seed, DrawShape shape);

}  // namespace sim::etcd
