#include "sim/service/scenario/sizes.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "core/base/format.h"
#include "sim/node/scenario/node_run.h"
#include "sim/node/sizes/limit_sizes.h"
#include "sim/node/sizes/sizes.h"
#include "sim/plan/swarm.h"
#include "sim/service/operators/handler_bugs.h"

namespace sim::service::inline lockstep_internal {

namespace {

constexpr std::string_view kSessionTimeout = "session_timeout_ms";
constexpr std::uint64_t kSessionTimeoutMin = 200;
constexpr std::uint64_t kSessionTimeoutMax = 6000;
constexpr std::string_view kUnreadBytes = "unread_bytes_max";
constexpr std::string_view kReadsWoken = "reads_woken_at_once";
constexpr std::string_view kCursorSteps = "cursor_slice_steps";
constexpr std::string_view kErasedRows = "erased_rows_per_step";
constexpr std::string_view kKeyLifetime = "idempotency_key_lifetime_ms";
constexpr std::string_view kIdleLocalClients = "idle_local_clients_max";
constexpr std::string_view kKeyCount = "idempotency_key_count_max";

struct OwnSize {
  std::string_view name;
  std::uint64_t min;
  std::uint64_t max;
};
constexpr std::array kOwnSizes = {
    OwnSize{kSessionTimeout, kSessionTimeoutMin, kSessionTimeoutMax},
    OwnSize{kStreamWindowSize, 32, 256},
    OwnSize{kUnreadBytes, 1, 128},
    OwnSize{kReadsWoken, 1, 2},
    OwnSize{kCursorSteps, 1, 4},
    OwnSize{kErasedRows, 1, 7},
    OwnSize{kOutboxInFlightSize, 1, 3},
    OwnSize{kOutboxFaultsSize, 5, 80},
    OwnSize{kWrongBuildsSize, 1, 90},
    OwnSize{kOneWrongRowSize, 0, 1},
    OwnSize{kOldVersionSize, 1, UINT32_MAX},
    OwnSize{kKeysSize, 10, 100},
    OwnSize{kKeyLifetime, 1000, 12000},
    OwnSize{kKeyCount, 1, 40},
    OwnSize{kLocalCallsSize, 10, 90},
    OwnSize{kIdleLocalClients, 1, 6},
};

using ::service::Limits;

using ServiceLimit = LimitRange<Limits>;
constexpr std::array kServiceLimits = {
    ServiceLimit{"read_ranges_max", 1, 3, &Limits::read_ranges_max},
    ServiceLimit{"wake_key_bytes_max", 1, 9, &Limits::wake_key_bytes_max},
    ServiceLimit{"small_row_bytes_max", 1, 32, &Limits::small_row_bytes_max},
    ServiceLimit{"overdue_attempts_max", 2, 7, &Limits::overdue_attempts_max},
    ServiceLimit{"overdue_attempts_per_request_max", 1, 3, &Limits::overdue_attempts_per_request_max},
    ServiceLimit{"pending_bytes_max", 1, 2000, &Limits::pending_bytes_max},
    ServiceLimit{"comparison_slice_steps", 1, 5, &Limits::comparison_slice_steps},
    ServiceLimit{"tick_bytes_max", 1, 300, &Limits::tick_bytes_max},
    ServiceLimit{"large_outcome_bytes", 1, 300, &Limits::large_outcome_bytes},
    ServiceLimit{"abandoned_runs_max", 1, 3, &Limits::abandoned_runs_max},
    ServiceLimit{"long_reads_max", 1, 2, &Limits::long_reads_max},
    ServiceLimit{"long_batch_bytes", 1, 100, &Limits::long_batch_bytes},
    ServiceLimit{"long_key_bytes_max", 1, 2000, &Limits::long_key_bytes_max},
};

// Only the store of a service uses these.
using StoreLimit = LimitRange<node::Tuning>;
constexpr std::array kStoreLimits = {
    StoreLimit{"store_neighbour_rows", 1, 5, &node::Tuning::store_neighbour_rows},
    StoreLimit{"store_batch_delays_max", 1, 4, &node::Tuning::store_batch_delays_max},
    StoreLimit{"store_job_slice_us", 1, 50, &node::Tuning::store_job_slice_us},
    StoreLimit{"store_pack_bytes", 120, 1200, &node::Tuning::store_pack_bytes},
    StoreLimit{"store_scan_cache_bytes", 128, 2048, &node::Tuning::store_scan_cache_bytes},  // a few rows or packs
    StoreLimit{"store_lookup_cache_bytes", 1, 4096, &node::Tuning::store_lookup_cache_bytes},
};

// Traces of release 0.6.0 have these. They have no effect.
constexpr std::array<std::string_view, 6> kEarlierSizes = {"sampled_keys",       "sampled_row_bytes_max", "reported_errors",
                                                           "remembered_changes", "excerpt_changes",       "deploys_during_skips"};

const OwnSize* find_own_size(std::string_view name) {
  const auto* const found = std::ranges::find_if(kOwnSizes, [name](const OwnSize& size) { return size.name == name; });
  return found == kOwnSizes.end() ? nullptr : found;
}

void draw_own_size(io::sim::Decisions& decisions, std::string_view name, Plan& plan) {
  const OwnSize& size = *find_own_size(name);
  plan.sizes[std::string(name)] = size.min + decisions.below("plan-service-size", {io::sim::key(name)}, size.max - size.min + 1);
}

}  // namespace

void draw_feature_sizes(io::sim::Decisions& decisions, const lockstep::detail::Definition& definition, Plan& plan) {
  const bool has_streams = std::ranges::any_of(definition.methods, std::mem_fn(&lockstep::detail::Method::is_stream));
  // Only with both does a slow client block a stream of a few small messages.
  if (has_streams && decisions.happens("plan-small-stream-buffers", {}, 500'000)) {
    draw_own_size(decisions, kStreamWindowSize, plan);
    draw_own_size(decisions, kUnreadBytes, plan);
  }
  if (decisions.happens("plan-small-batches", {}, 400'000)) {
    for (const std::string_view name : {kReadsWoken, kCursorSteps, kErasedRows}) draw_own_size(decisions, name, plan);
  }
  if (definition.keys_since != lockstep::detail::kNoVersion && decisions.happens("plan-keys", {}, 800'000)) {
    draw_own_size(decisions, kKeysSize, plan);
    if (decisions.happens("plan-short-keys", {}, 450'000)) draw_own_size(decisions, kKeyLifetime, plan);
    if (decisions.happens("plan-few-keys", {}, 250'000)) draw_own_size(decisions, kKeyCount, plan);
  }
  if (decisions.happens("plan-local-calls", {}, 250'000)) {
    draw_own_size(decisions, kLocalCallsSize, plan);
    draw_own_size(decisions, kIdleLocalClients, plan);
  }
  if (definition.outboxes.empty()) return;
  if (decisions.happens("plan-few-deliveries", {}, 300'000)) draw_own_size(decisions, kOutboxInFlightSize, plan);
  if (decisions.happens("plan-outside-faults", {}, 750'000)) draw_own_size(decisions, kOutboxFaultsSize, plan);
}

void draw_sizes(io::sim::Decisions& decisions, Plan& plan) {
  for (const ServiceLimit& limit : kServiceLimits) draw_limit(decisions, limit.name, limit.first, limit.last, plan);
  for (const StoreLimit& limit : kStoreLimits) draw_limit(decisions, limit.name, limit.first, limit.last, plan);
  if (decisions.happens("plan-short-sessions", {}, 400'000)) {
    // A client waits a second or more for a response. So a retry rarely finds its session expired, unless sessions are shorter than that.
    const std::uint64_t timeout_max = decisions.happens("plan-sessions-end-before-retries", {}, 500'000) ? 800 : kSessionTimeoutMax;
    plan.sizes[std::string(kSessionTimeout)] =
        kSessionTimeoutMin + decisions.below("plan-session-timeout", {}, timeout_max - kSessionTimeoutMin + 1);
  }
  // A waiting call counts as a kilobyte, and a few must fit. Responses are smaller than etcd's.
  if (const auto held = plan.sizes.find("held_call_bytes"); held != plan.sizes.end()) held->second = 2048 + held->second * 128;
  if (const auto large = plan.sizes.find("large_answer_bytes"); large != plan.sizes.end()) large->second /= 8;
}

base::Result<Settings> settings_of(const Plan& plan) {
  Settings settings;
  prepare_members(plan, settings.options.config, settings.options.tuning);
  settings.options.config.finalizes_manually = true;  // as a service's daemon does by default
  const auto is_own = [](std::string_view name, std::uint64_t /*value*/) {
    if (std::ranges::contains(kEarlierSizes, name)) return true;
    return find_own_size(name) != nullptr || find_limit(kServiceLimits, name) != nullptr || find_limit(kStoreLimits, name) != nullptr;
  };
  if (base::Status used = use_node_sizes(plan, settings.options.config, settings.options.tuning, is_own); !used)
    return base::fail(used.error());
  for (const auto& [name, value] : plan.sizes) {
    const OwnSize* const size = find_own_size(name);
    if (size != nullptr && (value < size->min || value > size->max)) {
      return base::fail(base::Code::invalid, base::format("`{}` must be in [{}, {}]", name, size->min, size->max));
    }
    const ServiceLimit* const limit = find_limit(kServiceLimits, name);
    const StoreLimit* const store_limit = find_limit(kStoreLimits, name);
    if (value == 0 && (limit != nullptr || store_limit != nullptr)) return base::fail(base::Code::invalid, "`" + name + "` must not be 0");
    if (limit != nullptr) settings.options.limits.*limit->field = value;
    if (store_limit != nullptr) settings.options.tuning.*store_limit->field = value;
    if (name == kSessionTimeout) settings.session_timeout = std::chrono::milliseconds(value);
    if (name == kIdleLocalClients) settings.idle_local_clients = value;
    if (name == kUnreadBytes) settings.options.limits.unread_bytes_max = value;
    if (name == kReadsWoken) settings.options.limits.reads_woken_at_once = value;
    if (name == kCursorSteps) settings.options.limits.cursor_slice_steps = value;
    if (name == kErasedRows) settings.options.limits.erased_rows_per_step = value;
  }
  return settings;
}

lockstep::KeyOptions key_options_of(const Plan& plan, const lockstep::detail::Definition& definition) {
  lockstep::KeyOptions options = definition.keys;
  if (const std::uint64_t lifetime = size_or(plan, kKeyLifetime, 0); lifetime > 0) options.lifetime = std::chrono::milliseconds(lifetime);
  options.count_max = static_cast<std::uint32_t>(size_or(plan, kKeyCount, options.count_max));
  return options;
}

void draw_long_freezes(io::sim::Decisions& decisions, Plan& plan) {
  constexpr std::uint32_t kFirstId = 32'000;  // after those of the wrong builds
  const base::Duration lifetime = std::chrono::milliseconds(size_or(plan, kKeyLifetime, 0));
  if (lifetime == base::Duration() || !decisions.happens("plan-long-freezes", {}, 600'000)) return;
  // Only if nothing else can delay a request does the oracle know that a late one has waited in the frozen member.
  if (decisions.happens("plan-freezes-alone", {}, 500'000)) {
    std::erase_if(plan.rates, [](const auto& rate) { return !rate.first.starts_with("disk."); });
    std::erase_if(plan.actions,
                  [](const Action& one) { return one.kind == ActionKind::cut_link || one.kind == ActionKind::no_descriptors; });
  }
  base::Duration at{};
  for (std::uint32_t id = kFirstId;; ++id) {
    at += decisions.between("plan-freeze-at", {id}, std::chrono::seconds(2), std::chrono::seconds(8));
    const base::Duration lasting = lifetime + decisions.between("plan-freeze-for", {id}, std::chrono::seconds(2), std::chrono::seconds(6));
    if (at + lasting > plan.faults_until) return sort_by_time(plan.actions);
    plan.actions.push_back({.id = id,
                            .kind = ActionKind::pause,
                            .at = at,
                            .lasting = lasting,
                            .member = static_cast<std::uint32_t>(decisions.below("plan-frozen-member", {id}, plan.members)),
                            .is_suspension = decisions.below("plan-freeze-stops-clock", {id}, 3) == 0});
    at += lasting;
  }
}

}  // namespace sim::service
