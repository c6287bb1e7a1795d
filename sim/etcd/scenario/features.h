// sim/etcd/scenario/features.h: draws the clients of etcd's features, which run beside the KV clients of a shape.
#pragma once

#include <cstdint>
#include <string_view>

#include "io/sim/decisions.h"
#include "sim/node/scenario/run_kind.h"
#include "sim/plan/plan.h"

namespace sim::etcd::inline lockstep_internal {

// One of sim/node/scenario/shapes.h.
using DrawShape = void (*)(io::sim::Decisions&, const DrawWorkload&, Plan&);

// The scenario `single` has no oracle for users or quotas.
enum class FeatureSet : std::uint8_t { single, cluster };

// Adds each feature by an independent coin flip. Requires: `plan` has its shape.
void draw_features(io::sim::Decisions& decisions, FeatureSet set, Plan& plan);

// A short, dense run of one feature, or of a pair. Other runs spend most of their time on features that a given bug does not involve.
Plan draw_focused(std::string_view scenario, std::uint64_t seed, DrawShape shape);

}  // namespace sim::etcd
