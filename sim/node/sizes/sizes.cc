#include "sim/node/sizes/sizes.h"

#include <algorithm>
#include <array>
#include <string>

#include "sim/node/sizes/check_sizes.h"
#include "sim/node/sizes/extreme_sizes.h"
#include "sim/node/sizes/limit_sizes.h"
#include "sim/node/sizes/tuning_sizes.h"

#include "sim/node/client/stock_library.h"

namespace sim::inline lockstep_internal {

namespace {

using node::Tuning;
using io::sim::Decisions;
using io::sim::Identity;

struct SizeRange {
  std::string_view name;
  std::uint64_t first;
  std::uint64_t last;
  std::uint64_t Tuning::* field;
};
constexpr std::array kSizes = {
    SizeRange{"log_segment_bytes", 16 << 10, 256 << 10, &Tuning::log_segment_bytes},
    SizeRange{"apply_slice_entries", 1, 64, &Tuning::apply_slice_entries},
    SizeRange{"catch_up_entries", 0, 100, &Tuning::catch_up_entries},
    SizeRange{"truncate_step_entries", 1, 100, &Tuning::truncate_step_entries},
    SizeRange{"kept_entries_max", 300, 2000, &Tuning::kept_entries_max},
    SizeRange{"kept_on_disk_bytes_max", 32 << 10, 512 << 10, &Tuning::kept_on_disk_bytes_max},
    SizeRange{"unmaterialised_bytes_max", 2 << 10, 64 << 10, &Tuning::unmaterialised_bytes_max},
    SizeRange{"store_batch_rows", 1, 50, &Tuning::store_batch_rows},
    SizeRange{"store_wal_bytes_max", 256 << 10, 2 << 20, &Tuning::store_wal_bytes_max},
    SizeRange{"store_snapshot_wal_bytes", 2 << 20, 8 << 20, &Tuning::store_snapshot_wal_bytes},
    SizeRange{"store_vacuum_pages", 1, 64, &Tuning::store_vacuum_pages},
    SizeRange{"store_page_cache_bytes", 64 << 10, 1 << 20, &Tuning::store_page_cache_bytes},
};

constexpr std::string_view kGroupCommit = "group_commit_interval_ns";

struct DelayRange {
  std::string_view name;
  base::Duration first;
  base::Duration last;
  base::Duration Tuning::* field;
};
constexpr std::array kDelays = {
    DelayRange{"store_batch_delay_ns", std::chrono::milliseconds(1), std::chrono::milliseconds(100), &Tuning::store_batch_delay},
    DelayRange{"store_checkpoint_delay_ns", std::chrono::milliseconds(50), std::chrono::seconds(5), &Tuning::store_checkpoint_delay},
    DelayRange{"store_vacuum_delay_ns", std::chrono::milliseconds(20), std::chrono::seconds(1), &Tuning::store_vacuum_delay},
    DelayRange{kGroupCommit, std::chrono::microseconds(100), std::chrono::milliseconds(5), &Tuning::group_commit_interval},
};

// Of which clients have a quarter, as a member's own share is more than all of it: some do not get what they want at once.
constexpr std::string_view kMemoryLimit = "memory_limit_bytes";
constexpr std::uint64_t kMemoryLimitMin = 32 << 10;
constexpr std::uint64_t kMemoryLimitMax = 256 << 10;
constexpr std::uint32_t kMemoryLimitPerMillion = 300'000;

constexpr std::string_view kMembersSpeakTls = "members_speak_tls";
constexpr std::uint32_t kMembersSpeakTlsPerMillion = 250'000;

constexpr std::string_view kHeartbeat = "heartbeat_interval_ns";
constexpr std::string_view kElection = "election_timeout_ns";
constexpr std::string_view kClientTimeout = "client_timeout_ns";
// Half of it a group keeps for members that lag: few enough that one which is away for seconds needs a snapshot.
constexpr std::string_view kKeptEntries = "kept_entries_max";
constexpr std::uint64_t kKeptEntriesOfGroupMin = 110;
constexpr std::uint64_t kKeptEntriesOfGroupMax = 400;
// In every other run a second is enough.
constexpr std::uint64_t kFewKeptEntriesMin = 30;
constexpr std::string_view kCatchUpEntries = "catch_up_entries";

constexpr std::string_view kStrict = "strict_reconfig_check";
constexpr std::uint32_t kStrictPerMillion = 700'000;
constexpr std::string_view kLearners = "max_learners";
constexpr std::uint64_t kLearnersMax = 3;
constexpr std::string_view kVotersMin = "voters_min";

bool use(std::string_view name, std::uint64_t value, node::Config& config, Tuning& tuning) {
  if (name == kMemoryLimit) {
    config.memory_limit_bytes = value;
    return true;
  }
  if (name == kHeartbeat) {
    config.heartbeat_interval = duration_of(value);
    return true;
  }
  if (name == kElection) {
    config.election_timeout = duration_of(value);
    return true;
  }
  if (name == kStrict) {
    config.strict_reconfig_check = value != 0;
    return true;
  }
  if (name == kLearners) {
    config.max_learners = value;
    return true;
  }
  if (name == kQuotaSize) {
    config.quota_backend_bytes = static_cast<std::int64_t>(value);
    return true;
  }
  if (name == kClientTimeout || name == kVotersMin || name == kFirstLibrary) return true;  // the clients' and operators' own
  if (name == kMembersSpeakTls) return true;                                               // of the network between them
  for (const SizeRange& size : kSizes) {
    if (size.name != name) continue;
    tuning.*size.field = value;
    return true;
  }
  for (const DelayRange& delay : kDelays) {
    if (delay.name != name) continue;
    tuning.*delay.field = duration_of(value);
    return true;
  }
  return use_check_size(name, value, config, tuning) || use_extreme_size(name, value, tuning) || use_limit_size(name, value, tuning) ||
         use_tuning_size(name, value, tuning);
}

// Empty when a member takes them together: it may assert so.
std::string contradiction_in(const Tuning& tuning) {
  if (tuning.catch_up_entries >= tuning.kept_entries_max) return "`catch_up_entries` must be less than `kept_entries_max`";
  if (tuning.unapplied_entries_max == 0) return "`unapplied_entries_max` must not be zero";
  if (tuning.snapshots_max == 0) return "`snapshots_max` must not be zero";
  if (tuning.store_snapshot_wal_bytes < tuning.store_wal_bytes_max) return "`store_snapshot_wal_bytes` must be at least `store_wal_bytes_max`";
  if (tuning.store_snapshot_wal_bytes_max < tuning.store_snapshot_wal_bytes) return "`store_snapshot_wal_bytes` must not exceed `store_snapshot_wal_bytes_max`";
  if (tuning.peer.keep_alive_interval >= tuning.peer.silence_timeout || tuning.peer.receipt_interval >= tuning.peer.silence_timeout) {
    return "`peer_keep_alive_interval_ns` and `peer_receipt_interval_ns` must be less than `peer_silence_timeout_ns`";
  }
  if (const std::string_view zero = zero_in(tuning); !zero.empty()) return "`" + std::string(zero) + "` must not be zero";
  return {};
}

}  // namespace

std::uint64_t size_or(const Plan& plan, std::string_view name, std::uint64_t missing) {
  const auto found = plan.sizes.find(std::string(name));
  return found == plan.sizes.end() ? missing : found->second;
}

void draw_node_sizes(Decisions& decisions, Plan& plan) {
  const auto draw = [&](std::string_view name, std::uint64_t first, std::uint64_t last) {
    plan.sizes[std::string(name)] = first + decisions.below("plan-size", Identity{io::sim::key(name)}, last - first);
  };
  for (const SizeRange& size : kSizes) draw(size.name, size.first, size.last);
  for (const DelayRange& delay : kDelays) {
    const Identity who{io::sim::key(delay.name)};
    plan.sizes[std::string(delay.name)] =
        static_cast<std::uint64_t>(decisions.between("plan-delay", who, delay.first, delay.last).count());
  }
  if (decisions.happens("plan-memory-limit", {}, kMemoryLimitPerMillion)) draw(kMemoryLimit, kMemoryLimitMin, kMemoryLimitMax);
  draw_tuning_sizes(decisions, plan);
}

void draw_group_sizes(Decisions& decisions, Plan& plan) {
  using std::chrono::milliseconds;
  const base::Duration heartbeat = decisions.between("plan-heartbeat", {}, milliseconds(20), milliseconds(150));
  const base::Duration election = heartbeat * (5 + static_cast<int>(decisions.below("plan-election", {}, 8)));
  const base::Duration patience = decisions.between("plan-patience", {}, milliseconds(500), milliseconds(8000));
  plan.sizes[std::string(kHeartbeat)] = static_cast<std::uint64_t>(heartbeat.count());
  plan.sizes[std::string(kElection)] = static_cast<std::uint64_t>(election.count());
  plan.sizes[std::string(kClientTimeout)] = static_cast<std::uint64_t>(patience.count());
  if (decisions.happens("plan-members-speak-tls", {}, kMembersSpeakTlsPerMillion)) plan.sizes[std::string(kMembersSpeakTls)] = 1;
  std::uint64_t& kept = plan.sizes[std::string(kKeptEntries)];
  kept = kKeptEntriesOfGroupMin + decisions.below("plan-kept-entries", {}, kKeptEntriesOfGroupMax - kKeptEntriesOfGroupMin);
  if (!decisions.happens("plan-keeps-few-entries", {}, 500'000)) return;
  kept = kFewKeptEntriesMin + decisions.below("plan-few-kept-entries", {}, kKeptEntriesOfGroupMin - kFewKeptEntriesMin);
  std::uint64_t& catch_up = plan.sizes[std::string(kCatchUpEntries)];
  catch_up = std::min(catch_up, kept / 2);
}

void draw_quick_elections(Decisions& decisions, Plan& plan) {
  using std::chrono::milliseconds;
  const base::Duration heartbeat = decisions.between("plan-quick-heartbeat", {}, milliseconds(40), milliseconds(100));
  const base::Duration election = heartbeat * (5 + static_cast<int>(decisions.below("plan-quick-election", {}, 3)));
  const base::Duration patience = decisions.between("plan-short-patience", {}, milliseconds(500), milliseconds(3000));
  plan.sizes[std::string(kHeartbeat)] = static_cast<std::uint64_t>(heartbeat.count());
  plan.sizes[std::string(kElection)] = static_cast<std::uint64_t>(election.count());
  plan.sizes[std::string(kClientTimeout)] = static_cast<std::uint64_t>(patience.count());
}

void draw_short_log(Decisions& decisions, Plan& plan) {
  const auto cap = [&](std::string_view name, std::uint64_t first, std::uint64_t last) {
    std::uint64_t& size = plan.sizes.at(std::string(name));
    size = std::min(size, first + decisions.below("plan-short-log", Identity{io::sim::key(name)}, last - first));
    return size;
  };
  // Half of the log is free for new entries. With less room the leases that run out together would shut the gate of a group at rest.
  const std::uint64_t kept = cap(kKeptEntries, 20, 80);
  cap(kCatchUpEntries, 0, kept / 2 + 1);
  cap("truncate_step_entries", 1, 25);
  cap("log_segment_bytes", 16 << 10, 64 << 10);
}

base::Duration election_timeout_of(const Plan& plan) { return duration_of(plan.sizes.at(std::string(kElection))); }

void use_default_sizes(Plan& plan) {
  const node::Config defaults;
  plan.sizes = {{"log_segment_bytes", 256U << 10U},
                {std::string(kGroupCommit), static_cast<std::uint64_t>(Tuning().group_commit_interval.count())},
                {std::string(kHeartbeat), static_cast<std::uint64_t>(defaults.heartbeat_interval.count())},
                {std::string(kElection), static_cast<std::uint64_t>(defaults.election_timeout.count())},
                {std::string(kClientTimeout), plan.sizes.at(std::string(kClientTimeout))}};
}

void draw_change_rules(Decisions& decisions, Plan& plan) {
  plan.sizes[std::string(kStrict)] = decisions.happens("plan-strict", {}, kStrictPerMillion) ? 1 : 0;
  plan.sizes[std::string(kLearners)] = 1 + decisions.below("plan-max-learners", {}, kLearnersMax);
  plan.sizes[std::string(kVotersMin)] = 1 + decisions.below("plan-voters-min", {}, plan.members);
}

std::uint64_t voters_min(const Plan& plan) {
  const auto found = plan.sizes.find(std::string(kVotersMin));
  return found == plan.sizes.end() ? 1 : found->second;
}

bool members_speak_tls(const Plan& plan) {
  const auto found = plan.sizes.find(std::string(kMembersSpeakTls));
  return found != plan.sizes.end() && found->second != 0;
}

std::optional<base::Duration> client_timeout(const Plan& plan) {
  const auto found = plan.sizes.find(std::string(kClientTimeout));
  if (found == plan.sizes.end()) return std::nullopt;
  return duration_of(found->second);
}

base::Status use_node_sizes(const Plan& plan, node::Config& config, Tuning& tuning, const UseOwnSize& use_own) {
  tuning.group_commit_interval = {};  // a trace that lacks this size was recorded without group commits
  for (const auto& size : plan.sizes) {
    if (size.first == kOldClusterSize) continue;
    if (size.first == kOldLevelSize || size.first == kTrialAtSize || size.first == kRollbackAtSize || size.first == kUpgradeAtSize) continue;
    if (!use(size.first, size.second, config, tuning) && !use_own(size.first, size.second)) {
      return base::fail(base::Code::invalid, "unknown size `" + size.first + "`");
    }
  }
  if (const std::string_view zero = zero_tuning_size(plan); !zero.empty()) {
    return base::fail(base::Code::invalid, "`" + std::string(zero) + "` must not be zero");
  }
  if (const std::string wrong = contradiction_in(tuning); !wrong.empty()) return base::fail(base::Code::invalid, wrong);
  return {};
}

}  // namespace sim
