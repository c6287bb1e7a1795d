#include "apps/lockstepd/feature_gates.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "apps/lib/hosting/settings/flags.h"
#include "apps/lib/hosting/settings/values.h"
#include "core/base/assert.h"
#include "core/base/text.h"

namespace lockstepd {

namespace {

constexpr std::string_view kAllAlpha = "AllAlpha";
constexpr std::string_view kAllBeta = "AllBeta";
constexpr std::string_view kInitialCorruptCheck = "InitialCorruptCheck";
constexpr std::string_view kCompactHashCheck = "CompactHashCheck";
constexpr std::string_view kLeaseCheckpoint = "LeaseCheckpoint";
constexpr std::string_view kLeaseCheckpointPersist = "LeaseCheckpointPersist";

struct Gate {
  std::string_view name;
  std::string_view all;  // the gate that sets all of its stage
  bool fallback;
  Support support;
};

constexpr std::array<Gate, 9> kGates = {{
    {"TxnModeWriteWithSharedBuffer", kAllBeta, true, Support::accepted},
    {"FastLeaseKeepAlive", kAllBeta, true, Support::accepted},
    {kInitialCorruptCheck, kAllAlpha, false, Support::used},
    {kCompactHashCheck, kAllAlpha, false, Support::used},
    {kLeaseCheckpoint, kAllAlpha, false, Support::used},
    {kLeaseCheckpointPersist, kAllAlpha, false, Support::used},  // checkpoints always are: they stand in the store like everything from the log
    {"StopGRPCServiceOnDefrag", kAllAlpha, false, Support::accepted},
    {"SetMemberLocalAddr", kAllAlpha, false, Support::refused},
    {"PriorityRequest", kAllAlpha, false, Support::accepted},
}};

std::string_view name_of_stage(std::string_view all) { return all == kAllBeta ? "BETA" : "ALPHA"; }

// What was set by name, the last one of a name winning.
using Named = std::map<std::string, bool, std::less<>>;

bool is_known(std::string_view name) {
  return name == kAllAlpha || name == kAllBeta ||
         std::any_of(kGates.begin(), kGates.end(), [name](const Gate& gate) { return gate.name == name; });
}

// Returns the fault.
std::string read_gates(std::string_view text, Named& named) {
  for (const std::string_view part : base::split(text, ',')) {
    const std::string_view one = base::trimmed(part, " ");
    if (one.empty()) continue;
    const std::size_t equals = one.find('=');
    if (equals == std::string_view::npos) return "missing bool value for " + std::string(one);
    const std::string name(base::trimmed(one.substr(0, equals), " "));
    const std::optional<bool> value = parse_boolean(base::trimmed(one.substr(equals + 1), " "));
    if (!value) return "invalid value in " + std::string(one) + ": expected true or false";
    if (!is_known(name)) return "unrecognized feature gate: " + name;
    named[name] = *value;
  }
  return "";
}

std::unexpected<Refusal> refused_gate(std::string text) { return refuse(ExitCode::failed, "--feature-gates: " + std::move(text)); }

}  // namespace

std::string fault_in_gates(std::string_view text) {
  Named named;
  return read_gates(text, named);
}

Parsed<FeatureGates> parse_feature_gates(std::string_view text) {
  Named named;
  const std::string fault = read_gates(text, named);
  ASSERT(fault.empty());
  FeatureGates gates;
  bool is_persistent = false;
  for (const std::string_view stage : {kAllAlpha, kAllBeta}) {
    const auto own = named.find(stage);
    gates.all.push_back({std::string(stage), std::string(name_of_stage(stage)), own != named.end() && own->second});
  }
  for (const Gate& gate : kGates) {
    const auto own = named.find(gate.name);
    const auto set_by = own != named.end() ? own : named.find(gate.all);
    const bool value = set_by != named.end() ? set_by->second : gate.fallback;
    if (gate.name == kInitialCorruptCheck) gates.initial_corrupt_check = value;
    if (gate.name == kCompactHashCheck) gates.compact_hash_check = value;
    if (gate.name == kLeaseCheckpoint) gates.lease_checkpoint = value;
    if (gate.name == kLeaseCheckpointPersist) is_persistent = value;
    const bool is_on = gate.support == Support::refused ? gate.fallback : value;
    gates.all.push_back({std::string(gate.name), std::string(name_of_stage(gate.all)), is_on});
    if (value == gate.fallback || gate.support == Support::used) continue;
    const std::string setting = std::string(gate.name) + "=" + (value ? "true" : "false");
    if (gate.support == Support::refused && own != named.end()) return refused_gate(setting + " is not supported; remove it");
    gates.warnings.push_back("feature gate " + setting + " has no effect in lockstepd");
  }
  if (is_persistent && !gates.lease_checkpoint) {
    return refused_gate("enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint");
  }
  return gates;
}

}  // namespace lockstepd
