#include "sim/etcd/sizes/sizes.h"

#include <algorithm>
#include <array>
#include <string>

#include "sim/etcd/sizes/check_sizes.h"
#include "sim/etcd/sizes/extreme_sizes.h"
#include "sim/etcd/sizes/limit_sizes.h"
#include "sim/etcd/sizes/quota_sizes.h"

#include "sim/etcd/client/stock_library.h"

namespace sim::etcd {

namespace {

using ::etcd::Tuning;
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
    SizeRange{"range_slice_keys", 1, 12, &Tuning::range_slice_keys},
    SizeRange{"range_slice_rows", 1, 8, &Tuning::range_slice_rows},
    SizeRange{"range_slice_bytes", 64, 4 << 10, &Tuning::range_slice_bytes},
    SizeRange{"slice_steps_max", 1, 8, &Tuning::slice_steps_max},
    SizeRange{"range_at_once_us", 0, 12, &Tuning::range_at_once_us},  // none, one or two in a turn
    SizeRange{"range_part_bytes", 64, 16 << 10, &Tuning::range_part_bytes},
    SizeRange{"watch_slice_rows", 1, 20, &Tuning::watch_slice_rows},
    SizeRange{"watch_slice_bytes", 64, 16 << 10, &Tuning::watch_slice_bytes},
    SizeRange{"walk_step_items", 1, 8, &Tuning::walk_step_items},
    SizeRange{"store_vacuum_pages", 1, 64, &Tuning::store_vacuum_pages},
    SizeRange{"store_page_cache_bytes", 64 << 10, 1 << 20, &Tuning::store_page_cache_bytes},
};

// Of those who watch.
constexpr std::array kWatchSizes = {
    SizeRange{"watch_slice_rows", 1, 60, &Tuning::watch_slice_rows},
    SizeRange{"watch_slice_bytes", 64, 16 << 10, &Tuning::watch_slice_bytes},
};
constexpr std::string_view kQueuedBytes = "stream_queued_bytes_max";  // of other streams as well
constexpr std::uint64_t kQueuedBytesMin = 256;
constexpr std::uint64_t kQueuedBytesMax = 32 << 10;
constexpr std::string_view kNotifyInterval = "watch_progress_notify_interval_ns";
// Where it is less than all that is ever told a client that reads pays for it with a round trip for each of it.
constexpr std::string_view kWatchWindow = "watch_window_bytes";
constexpr std::uint64_t kWatchWindowMin = 8 << 10;
constexpr std::uint64_t kWatchWindowMax = 64 << 10;
constexpr std::uint64_t kWatchWindowBytesMax = 1 << 20;
constexpr std::uint32_t kNarrowPerMillion = 600'000;

constexpr std::string_view kCheckpoint = "lease_checkpoint";
constexpr std::uint32_t kCheckpointPerMillion = 330'000;
constexpr std::string_view kRenewals = "renewals_per_connection";
constexpr std::string_view kCheckpointInterval = "lease_checkpoint_interval_ns";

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
};

// As the flags of etcd's names: slow enough that crashes fall into a pass, and not so slow that the last one of a run
// would not end with it.
constexpr std::string_view kCompactionLimit = "compaction_batch_limit";
constexpr std::uint64_t kCompactionLimitMin = 4;
constexpr std::uint64_t kCompactionLimitMax = 24;
constexpr std::string_view kCompactionPause = "compaction_sleep_interval_ns";
constexpr std::uint64_t kCompactionPauseMin = 1'000'000;
constexpr std::uint64_t kCompactionPauseMax = 30'000'000;

// Of which clients have a quarter, as a member's own share is more than all of it: some do not get what they want at once.
constexpr std::string_view kMemoryLimit = "memory_limit_bytes";
constexpr std::uint64_t kMemoryLimitMin = 32 << 10;
constexpr std::uint64_t kMemoryLimitMax = 256 << 10;
constexpr std::uint32_t kMemoryLimitPerMillion = 300'000;

constexpr std::string_view kMembersSpeakTls = "members_speak_tls";
constexpr std::uint32_t kMembersSpeakTlsPerMillion = 250'000;

// Of the clients that ask for keys and values, the first one that does so in JSON; all behind it do likewise.
constexpr std::string_view kFirstJsonClient = "first_json_client";
constexpr std::uint32_t kJsonClientsPerMillion = 250'000;

// Likewise the first one whose messages of gRPC are compressed. Clients that watch, or ask for much at once, come behind it.
constexpr std::string_view kFirstGzipClient = "first_gzip_client";
constexpr std::uint32_t kGzipClientsPerMillion = 150'000;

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

constexpr std::string_view kTokenTtl = "token_ttl_ns";
constexpr std::string_view kSignedTokens = "signed_tokens";
constexpr std::uint64_t kSignings = 2;

constexpr std::string_view kStrict = "strict_reconfig_check";
constexpr std::uint32_t kStrictPerMillion = 700'000;
constexpr std::string_view kLearners = "max_learners";
constexpr std::uint64_t kLearnersMax = 3;
constexpr std::string_view kVotersMin = "voters_min";

base::Duration duration_of(std::uint64_t nanoseconds) { return base::Duration(static_cast<std::int64_t>(nanoseconds)); }

std::uint64_t size_or(const Plan& plan, std::string_view name, std::uint64_t missing) {
  const auto found = plan.sizes.find(std::string(name));
  return found == plan.sizes.end() ? missing : found->second;
}

bool use(std::string_view name, std::uint64_t value, ::etcd::ServerConfig& config) {
  if (name == kCompactionLimit) {
    config.compaction_batch_limit = value;
    return true;
  }
  if (name == kCompactionPause) {
    config.compaction_sleep_interval = duration_of(value);
    return true;
  }
  if (name == kTokenTtl) {
    config.auth.token_ttl = duration_of(value);
    return true;
  }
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
  if (name == kNotifyInterval) {
    config.watch_progress_notify_interval = duration_of(value);
    return true;
  }
  if (name == kCheckpoint) {
    config.lease_checkpoint = value != 0;
    return true;
  }
  if (name == kRenewals) {
    config.tuning.renewals_per_connection = value;
    return true;
  }
  if (name == kCheckpointInterval) {
    config.tuning.lease_checkpoint_interval = duration_of(value);
    return true;
  }
  if (name == kClientTimeout || name == kVotersMin || name == kWatchWindow) return true;  // the clients' and operators' own
  if (name == kFirstJsonClient || name == kFirstLibrary) return true;                      // likewise
  if (name == kFirstGzipClient) return true;                                               // likewise
  if (name == kSignedTokens) return true;                                                  // a key is no size
  if (name == kMembersSpeakTls) return true;                                               // of the network between them
  for (const SizeRange& size : kSizes) {
    if (size.name != name) continue;
    config.tuning.*size.field = value;
    return true;
  }
  for (const SizeRange& size : kWatchSizes) {
    if (size.name != name) continue;
    config.tuning.*size.field = value;
    return true;
  }
  for (const DelayRange& delay : kDelays) {
    if (delay.name != name) continue;
    config.tuning.*delay.field = duration_of(value);
    return true;
  }
  return use_check_size(name, value, config) || use_quota_size(name, value, config) || use_extreme_size(name, value, config) ||
         use_limit_size(name, value, config);
}

// Empty when a member takes them together: it may assert so.
std::string contradiction_in(const ::etcd::ServerConfig& config) {
  const Tuning& tuning = config.tuning;
  if (tuning.catch_up_entries >= tuning.kept_entries_max) return "`catch_up_entries` must be less than `kept_entries_max`";
  if (config.auto_compaction.mode == ::etcd::AutoCompaction::Mode::periodic && config.auto_compaction.period < std::chrono::seconds(1)) {
    return "`auto_compaction_period_ns` must be at least one second";
  }
  if (tuning.auto_compaction_interval < std::chrono::milliseconds(1)) return "`auto_compaction_interval_ns` must be at least one millisecond";
  if (tuning.unapplied_entries_max == 0) return "`unapplied_entries_max` must not be zero";
  if (config.watch_progress_notify_interval < std::chrono::milliseconds(100)) return "`watch_progress_notify_interval_ns` must be at least 100 ms";
  if (tuning.lease_checkpoint_interval <= base::Duration::zero()) return "`lease_checkpoint_interval_ns` must not be zero";
  if (tuning.renewals_per_connection == 0 || tuning.renewals_per_connection > Tuning().renewals_per_connection) {
    return "`renewals_per_connection` must be in [1, 2^30]";
  }
  if (config.auth.token_ttl < std::chrono::milliseconds(1)) return "`token_ttl_ns` must be at least one millisecond";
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

void draw_sizes(Decisions& decisions, Plan& plan) {
  const auto draw = [&](std::string_view name, std::uint64_t first, std::uint64_t last) {
    plan.sizes[std::string(name)] = first + decisions.below("plan-size", Identity{io::sim::key(name)}, last - first);
  };
  for (const SizeRange& size : kSizes) draw(size.name, size.first, size.last);
  draw(kCompactionLimit, kCompactionLimitMin, kCompactionLimitMax);
  draw(kCompactionPause, kCompactionPauseMin, kCompactionPauseMax);
  for (const DelayRange& delay : kDelays) {
    const Identity who{io::sim::key(delay.name)};
    plan.sizes[std::string(delay.name)] =
        static_cast<std::uint64_t>(decisions.between("plan-delay", who, delay.first, delay.last).count());
  }
  if (decisions.happens("plan-memory-limit", {}, kMemoryLimitPerMillion)) draw(kMemoryLimit, kMemoryLimitMin, kMemoryLimitMax);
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

void draw_change_rules(Decisions& decisions, Plan& plan) {
  plan.sizes[std::string(kStrict)] = decisions.happens("plan-strict", {}, kStrictPerMillion) ? 1 : 0;
  plan.sizes[std::string(kLearners)] = 1 + decisions.below("plan-max-learners", {}, kLearnersMax);
  plan.sizes[std::string(kVotersMin)] = 1 + decisions.below("plan-voters-min", {}, plan.members);
}

void draw_watch_sizes(Decisions& decisions, Plan& plan) {
  const auto draw = [&](std::string_view name, std::uint64_t first, std::uint64_t last) {
    return first + decisions.below("plan-watch-size", Identity{io::sim::key(name)}, last - first);
  };
  for (const SizeRange& size : kWatchSizes) plan.sizes[std::string(size.name)] = draw(size.name, size.first, size.last);
  const base::Duration notify = decisions.between("plan-watch-notify-interval", {}, std::chrono::milliseconds(100), std::chrono::seconds(4));
  plan.sizes[std::string(kNotifyInterval)] = static_cast<std::uint64_t>(notify.count());
  if (!decisions.happens("plan-watch-is-narrow", {}, kNarrowPerMillion)) return;
  plan.sizes[std::string(kWatchWindow)] = draw(kWatchWindow, kWatchWindowMin, kWatchWindowMax);
  plan.sizes.emplace(kQueuedBytes, draw(kQueuedBytes, kQueuedBytesMin, kQueuedBytesMax));  // unless it is extreme
}

void draw_lease_sizes(Decisions& decisions, Plan& plan) {
  if (decisions.happens("plan-few-renewals", {}, 400'000)) plan.sizes[std::string(kRenewals)] = 1 + decisions.below("plan-renewals", {}, 100);
  if (!decisions.happens("plan-lease-checkpoint", {}, kCheckpointPerMillion)) return;
  plan.sizes[std::string(kCheckpoint)] = 1;
  const base::Duration interval = decisions.between("plan-lease-checkpoint-interval", {}, std::chrono::milliseconds(200), std::chrono::seconds(4));
  plan.sizes[std::string(kCheckpointInterval)] = static_cast<std::uint64_t>(interval.count());
}

void draw_token_ttl(Decisions& decisions, Plan& plan) {
  const base::Duration ttl = decisions.between("plan-token-ttl", {}, std::chrono::milliseconds(500), std::chrono::seconds(20));
  plan.sizes[std::string(kTokenTtl)] = static_cast<std::uint64_t>(ttl.count());
  if (decisions.below("plan-signed-tokens", {}, 3) == 0) {
    plan.sizes[std::string(kSignedTokens)] = 1 + decisions.below("plan-signing", {}, kSignings);
    plan.sizes[std::string(kTokenTtl)] += 1'000'000'000;  // its end is cut to whole seconds
  }
  plan.sizes.erase(std::string(kFirstJsonClient));  // the gateway goes by no certificate, and that is what these clients have
}

std::uint64_t signing_of(const Plan& plan) { return size_or(plan, kSignedTokens, 0); }

bool has_token_ttl(const Plan& plan) { return plan.sizes.contains(std::string(kTokenTtl)); }

std::optional<std::uint64_t> watch_window_bytes(const Plan& plan) {
  const auto found = plan.sizes.find(std::string(kWatchWindow));
  if (found == plan.sizes.end()) return std::nullopt;
  return found->second;
}

std::uint64_t voters_min(const Plan& plan) {
  const auto found = plan.sizes.find(std::string(kVotersMin));
  return found == plan.sizes.end() ? 1 : found->second;
}

bool members_speak_tls(const Plan& plan) {
  const auto found = plan.sizes.find(std::string(kMembersSpeakTls));
  return found != plan.sizes.end() && found->second != 0;
}

void draw_json_clients(Decisions& decisions, Plan& plan) {
  if (!decisions.happens("plan-json-clients", {}, kJsonClientsPerMillion)) return;
  plan.sizes[std::string(kFirstJsonClient)] = decisions.below("plan-first-json-client", {}, plan.clients);
}

void draw_gzip_clients(Decisions& decisions, Plan& plan) {
  if (!decisions.happens("plan-gzip-clients", {}, kGzipClientsPerMillion)) return;
  plan.sizes[std::string(kFirstGzipClient)] = decisions.below("plan-first-gzip-client", {}, plan.clients);
}

bool speaks_json(const Plan& plan, std::uint32_t client) { return client >= size_or(plan, kFirstJsonClient, UINT64_MAX); }
bool speaks_gzip(const Plan& plan, std::uint32_t client) { return client >= size_or(plan, kFirstGzipClient, UINT64_MAX); }

std::optional<base::Duration> client_timeout(const Plan& plan) {
  const auto found = plan.sizes.find(std::string(kClientTimeout));
  if (found == plan.sizes.end()) return std::nullopt;
  return duration_of(found->second);
}

base::Status use_sizes(const Plan& plan, ::etcd::ServerConfig& config) {
  for (const auto& size : plan.sizes) {
    if (!use(size.first, size.second, config)) {
      return base::fail(base::Code::invalid, "unknown size `" + size.first + "`");
    }
  }
  if (watch_window_bytes(plan).value_or(1) == 0 || watch_window_bytes(plan).value_or(1) > kWatchWindowBytesMax) {
    return base::fail(base::Code::invalid, "`watch_window_bytes` must be in [1, " + std::to_string(kWatchWindowBytesMax) + "]");
  }
  if (signing_of(plan) > kSignings) return base::fail(base::Code::invalid, "`signed_tokens` must be 0, 1 (HS256) or 2 (EdDSA)");
  if (const std::string wrong = contradiction_in(config); !wrong.empty()) return base::fail(base::Code::invalid, wrong);
  return {};
}

}  // namespace sim::etcd
