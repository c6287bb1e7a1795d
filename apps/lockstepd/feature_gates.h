// apps/lockstepd/feature_gates.h: what stands behind --feature-gates (behaviour reference §11.2).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "apps/lib/hosting/settings/refusal.h"
#include "apps/lockstepd/program.h"
#include "core/etcd/config.h"

namespace lockstepd {

struct FeatureGates {
  bool lease_checkpoint = false;
  bool initial_corrupt_check = false;
  bool compact_hash_check = false;
  std::vector<etcd::FeatureGate> all;  // as they stand
  std::vector<std::string> warnings;  // of gates that change nothing here
};

// Why `Name=true,Name=false,...` cannot be read: a gate that etcd does not know, or one without a value. Empty when it can.
std::string fault_in_gates(std::string_view text);

// A gate whose feature is not there takes its default alone, if it is named. `AllAlpha` and `AllBeta` turn on what is there.
// Requires: fault_in_gates() finds nothing.
Parsed<FeatureGates> parse_feature_gates(std::string_view text);

}  // namespace lockstepd
