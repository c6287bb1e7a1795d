// sim/node/sizes/sizes.h: the member's sizes and delays that a plan names, small enough that every run fills segments,
// batches and bounds many times.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>

#include "core/base/result.h"
#include "core/node/config.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

inline constexpr std::string_view kQuotaSize = "quota_backend_bytes";  // the application draws it

// These sizes describe an upgrade (sim/node/scenario/upgrades.h). The times are in milliseconds.
inline constexpr std::string_view kOldLevelSize = "old_build_level";
inline constexpr std::string_view kOldClusterSize = "old_cluster";  // 1: the new build does not serve at that level
inline constexpr std::string_view kTrialAtSize = "trial_at_ms";
inline constexpr std::string_view kRollbackAtSize = "rollback_at_ms";
inline constexpr std::string_view kUpgradeAtSize = "upgrade_at_ms";

// Fills plan.sizes.
void draw_node_sizes(io::sim::Decisions& decisions, Plan& plan);

// Adds the sizes of a cluster: the election timeout, the clients' timeout, and how much of the log is kept for members that lag.
void draw_group_sizes(io::sim::Decisions& decisions, Plan& plan);
// Adjusts the drawn sizes for a leader-fault run: elections take half a second, and clients switch members within three seconds.
void draw_quick_elections(io::sim::Decisions& decisions, Plan& plan);
// Shortens the log for a leader-fault run, so that its few writes fill segments, and a member that misses a round or two needs a snapshot.
void draw_short_log(io::sim::Decisions& decisions, Plan& plan);
// Replaces the sizes so far with the defaults. WAL segments stay small, because the simulator would fill each with zeros.
void use_default_sizes(Plan& plan);
base::Duration election_timeout_of(const Plan& plan);  // requires: draw_group_sizes()

// Adds the rules for membership changes: which ones members accept, and how many voters operators leave.
// Requires: members is set.
void draw_change_rules(io::sim::Decisions& decisions, Plan& plan);

// Operators remove no voter that leaves fewer.
std::uint64_t voters_min(const Plan& plan);

// TLS secures what members tell each other.
bool members_speak_tls(const Plan& plan);

// How long a client waits for an answer, if the plan says so.
std::optional<base::Duration> client_timeout(const Plan& plan);

// Uses a size of the application. False: it has another name.
using UseOwnSize = std::function<bool(std::string_view name, std::uint64_t value)>;

// invalid when the plan names a size that this version does not know, and when a member could not have such sizes together.
base::Status use_node_sizes(const Plan& plan, node::Config& config, node::Tuning& tuning, const UseOwnSize& use_own);

std::uint64_t size_or(const Plan& plan, std::string_view name, std::uint64_t missing);
inline base::Duration duration_of(std::uint64_t nanoseconds) { return base::Duration(static_cast<std::int64_t>(nanoseconds)); }

}  // namespace sim
