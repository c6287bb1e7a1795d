#include "sim/etcd/sizes/sizes.h"

#include <array>
#include <string>

#include "sim/etcd/sizes/check_sizes.h"
#include "sim/etcd/sizes/limit_sizes.h"
#include "sim/etcd/sizes/quota_sizes.h"
#include "sim/node/sizes/tuning_sizes.h"

namespace sim::etcd::inline lockstep_internal {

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
    SizeRange{"range_slice_keys", 1, 12, &Tuning::range_slice_keys},
    SizeRange{"range_slice_rows", 1, 8, &Tuning::range_slice_rows},
    SizeRange{"range_slice_bytes", 64, 4 << 10, &Tuning::range_slice_bytes},
    SizeRange{"slice_steps_max", 1, 8, &Tuning::slice_steps_max},
    SizeRange{"range_at_once_us", 0, 12, &Tuning::range_at_once_us},  // none, one or two in a turn
    SizeRange{"range_part_bytes", 64, 16 << 10, &Tuning::range_part_bytes},
    SizeRange{"watch_slice_rows", 1, 20, &Tuning::watch_slice_rows},
    SizeRange{"watch_slice_bytes", 64, 16 << 10, &Tuning::watch_slice_bytes},
    SizeRange{"walk_step_items", 1, 8, &Tuning::walk_step_items},
    SizeRange{"index_block_size", 1, 8, &Tuning::index_block_size},
};

// These limits affect watchers.
constexpr std::array kWatchSizes = {
    SizeRange{"watch_slice_rows", 1, 60, &Tuning::watch_slice_rows},
    SizeRange{"watch_slice_bytes", 64, 16 << 10, &Tuning::watch_slice_bytes},
};
constexpr std::string_view kQueuedBytes = "stream_queued_bytes_max";  // of other streams as well
constexpr std::uint64_t kQueuedBytesMin = 256;
constexpr std::uint64_t kQueuedBytesMax = 32 << 10;
constexpr std::string_view kGatherDelay = "watch_gather_delay_ns";
constexpr std::string_view kNotifyInterval = "watch_progress_notify_interval_ns";
// A client that reads needs a round trip for each window of events.
constexpr std::string_view kWatchWindow = "watch_window_bytes";
constexpr std::uint64_t kWatchWindowMin = 8 << 10;
constexpr std::uint64_t kWatchWindowMax = 64 << 10;
constexpr std::uint64_t kWatchWindowBytesMax = 1 << 20;
constexpr std::uint32_t kNarrowPerMillion = 600'000;

constexpr std::string_view kCheckpoint = "lease_checkpoint";
constexpr std::uint32_t kCheckpointPerMillion = 330'000;
constexpr std::string_view kRenewals = "renewals_per_connection";
constexpr std::string_view kCheckpointInterval = "lease_checkpoint_interval_ns";

// These sizes set etcd's flags of the same names. Compaction is slow enough that crashes interrupt it, but fast enough that the last one
// ends within the run.
constexpr std::string_view kCompactionLimit = "compaction_batch_limit";
constexpr std::uint64_t kCompactionLimitMin = 4;
constexpr std::uint64_t kCompactionLimitMax = 24;
constexpr std::string_view kCompactionPause = "compaction_sleep_interval_ns";
constexpr std::uint64_t kCompactionPauseMin = 1'000'000;
constexpr std::uint64_t kCompactionPauseMax = 30'000'000;

// Names the first KV client that uses JSON. All later KV clients use JSON too.
constexpr std::string_view kFirstJsonClient = "first_json_client";
constexpr std::uint32_t kJsonClientsPerMillion = 250'000;

// Names the first client that compresses its gRPC messages. The clients that watch or send bursts of requests come after it.
constexpr std::string_view kFirstGzipClient = "first_gzip_client";
constexpr std::uint32_t kGzipClientsPerMillion = 150'000;

constexpr std::string_view kTokenTtl = "token_ttl_ns";
constexpr std::string_view kSignedTokens = "signed_tokens";
constexpr std::uint64_t kSignings = 2;

bool apply_named_size(std::string_view name, std::uint64_t value, ::etcd::ServerConfig& config) {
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
  if (name == kNotifyInterval) {
    config.watch_progress_notify_interval = duration_of(value);
    return true;
  }
  if (name == kGatherDelay) {
    config.tuning.watch_gather_delay = duration_of(value);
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
  if (name == kWatchWindow || name == kFirstJsonClient || name == kFirstGzipClient) return true;  // the clients' own
  if (name == kSignedTokens) return true;                                                         // a key is no size
  for (const SizeRange& size : kSizes) {
    if (size.name != name) continue;
    config.tuning.*size.field = value;
    return true;
  }
  return use_etcd_check_size(name, value, config) || use_quota_size(name, value, config) || use_etcd_limit(name, value, config);
}

// Returns an empty string if a member accepts these sizes together, which it may assert.
std::string contradiction_in(const ::etcd::ServerConfig& config) {
  const Tuning& tuning = config.tuning;
  if (config.auto_compaction.mode == ::etcd::AutoCompaction::Mode::periodic && config.auto_compaction.period < std::chrono::seconds(1)) {
    return "`auto_compaction_period_ns` must be at least one second";
  }
  if (tuning.auto_compaction_interval < std::chrono::milliseconds(1))
    return "`auto_compaction_interval_ns` must be at least one millisecond";
  if (config.watch_progress_notify_interval < std::chrono::milliseconds(100))
    return "`watch_progress_notify_interval_ns` must be at least 100 ms";
  if (tuning.lease_checkpoint_interval <= base::Duration::zero()) return "`lease_checkpoint_interval_ns` must not be zero";
  if (tuning.renewals_per_connection == 0 || tuning.renewals_per_connection > Tuning().renewals_per_connection) {
    return "`renewals_per_connection` must be in [1, 2^30]";
  }
  if (config.auth.token_ttl < std::chrono::milliseconds(1)) return "`token_ttl_ns` must be at least one millisecond";
  if (const std::string_view zero = zero_in(tuning.limits); !zero.empty()) return "`" + std::string(zero) + "` must not be zero";
  return {};
}

}  // namespace

void draw_etcd_sizes(Decisions& decisions, Plan& plan) {
  const auto draw = [&](std::string_view name, std::uint64_t first, std::uint64_t last) {
    plan.sizes[std::string(name)] = first + decisions.below("plan-size", Identity{io::sim::key(name)}, last - first);
  };
  for (const SizeRange& size : kSizes) draw(size.name, size.first, size.last);
  draw(kCompactionLimit, kCompactionLimitMin, kCompactionLimitMax);
  draw(kCompactionPause, kCompactionPauseMin, kCompactionPauseMax);
}

void draw_sizes(Decisions& decisions, Plan& plan) {
  draw_node_sizes(decisions, plan);
  draw_etcd_sizes(decisions, plan);
}

void draw_watch_sizes(Decisions& decisions, Plan& plan) {
  const auto draw = [&](std::string_view name, std::uint64_t first, std::uint64_t last) {
    return first + decisions.below("plan-watch-size", Identity{io::sim::key(name)}, last - first);
  };
  for (const SizeRange& size : kWatchSizes) plan.sizes[std::string(size.name)] = draw(size.name, size.first, size.last);
  const base::Duration notify =
      decisions.between("plan-watch-notify-interval", {}, std::chrono::milliseconds(100), std::chrono::seconds(4));
  plan.sizes[std::string(kNotifyInterval)] = static_cast<std::uint64_t>(notify.count());
  draw_tuning_size(decisions, kGatherDelay, 100'000, 100'000'000, plan);
  if (!decisions.happens("plan-watch-is-narrow", {}, kNarrowPerMillion)) return;
  plan.sizes[std::string(kWatchWindow)] = draw(kWatchWindow, kWatchWindowMin, kWatchWindowMax);
  plan.sizes.emplace(kQueuedBytes, draw(kQueuedBytes, kQueuedBytesMin, kQueuedBytesMax));  // unless it is extreme
}

void draw_lease_sizes(Decisions& decisions, Plan& plan) {
  if (decisions.happens("plan-few-renewals", {}, 400'000))
    plan.sizes[std::string(kRenewals)] = 1 + decisions.below("plan-renewals", {}, 100);
  if (!decisions.happens("plan-lease-checkpoint", {}, kCheckpointPerMillion)) return;
  plan.sizes[std::string(kCheckpoint)] = 1;
  const base::Duration interval =
      decisions.between("plan-lease-checkpoint-interval", {}, std::chrono::milliseconds(200), std::chrono::seconds(4));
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

base::Duration watch_notify_interval(const Plan& plan) {
  const base::Duration usual = ::etcd::ServerConfig().watch_progress_notify_interval;
  return duration_of(size_or(plan, kNotifyInterval, static_cast<std::uint64_t>(usual.count())));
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

base::Status use_sizes(const Plan& plan, ::etcd::ServerConfig& config) {
  const auto use_own = [&config](std::string_view name, std::uint64_t value) { return apply_named_size(name, value, config); };
  if (base::Status used = use_node_sizes(plan, config, config.tuning, use_own); !used) return used;
  if (watch_window_bytes(plan).value_or(1) == 0 || watch_window_bytes(plan).value_or(1) > kWatchWindowBytesMax) {
    return base::fail(base::Code::invalid, "`watch_window_bytes` must be in [1, " + std::to_string(kWatchWindowBytesMax) + "]");
  }
  if (signing_of(plan) > kSignings) return base::fail(base::Code::invalid, "`signed_tokens` must be 0, 1 (HS256) or 2 (EdDSA)");
  if (const std::string wrong = contradiction_in(config); !wrong.empty()) return base::fail(base::Code::invalid, wrong);
  return {};
}

}  // namespace sim::etcd
