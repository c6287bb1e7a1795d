#include "sim/etcd/sizes/limit_sizes.h"

#include <array>

#include "sim/node/sizes/limit_sizes.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

using ::etcd::Limits;

// The value is drawn from [first, last).
struct LimitRange {
  std::string_view name;
  std::uint64_t first;
  std::uint64_t last;
  std::uint64_t Limits::*field;
};
// These limits may delay the expiry of leases slightly. lease_rules() in lease/lease_clients.cc computes by how much.
constexpr std::array kLimits = {
    LimitRange{"lease_revokes_per_scan", 3, 10, &Limits::lease_revokes_per_scan},
    LimitRange{"lease_revokes_under_way", 1, 4, &Limits::lease_revokes_under_way},
    LimitRange{"lease_checkpoints_per_scan", 1, 6, &Limits::lease_checkpoints_per_scan},
    LimitRange{"lease_pile_up", 2, 20, &Limits::lease_pile_up},
    LimitRange{"lease_expiries_per_second", 16, 40, &Limits::lease_expiries_per_second},
    LimitRange{"renewals_waiting_max", 1, 4, &Limits::renewals_waiting_max},
    LimitRange{"renewals_asked_max", 1, 4, &Limits::renewals_asked_max},
    LimitRange{"renewals_untaken_bytes", 1, 64, &Limits::renewals_untaken_bytes},
    LimitRange{"lease_keys_slice_bytes", 1, 32, &Limits::lease_keys_slice_bytes},
    LimitRange{"lease_keys_joined_bytes", 1, 32, &Limits::lease_keys_joined_bytes},
    LimitRange{"backup_sorted_leases", 1, 5, &Limits::backup_sorted_leases},
    LimitRange{"watch_told_at_once_bytes", 1, 512, &Limits::watch_told_at_once_bytes},
    LimitRange{"watch_waiting_slices", 1, 8, &Limits::watch_waiting_slices},
    LimitRange{"watch_waiting_bytes", 64, 4 << 10, &Limits::watch_waiting_bytes},
    LimitRange{"watch_response_bytes", 1, 1 << 10, &Limits::watch_response_bytes},
    LimitRange{"watch_fragment_bytes", 1, 1 << 10, &Limits::watch_fragment_bytes},
    LimitRange{"watch_shared_bytes", 1, 256, &Limits::watch_shared_bytes},
    LimitRange{"watch_scans", 1, 3, &Limits::watch_scans},
    LimitRange{"response_part_bytes", 1, 256, &Limits::response_part_bytes},
    LimitRange{"password_tasks", 2, 5, &Limits::password_tasks},
    LimitRange{"large_txn_fields", 2, 12, &Limits::large_txn_fields},
    LimitRange{"large_txn_piece_bytes", 1, 64, &Limits::large_txn_piece_bytes},
    LimitRange{"large_txns_waiting", 1, 4, &Limits::large_txns_waiting},
    LimitRange{"txn_unreserved_bytes", 1, 256, &Limits::txn_unreserved_bytes},
    LimitRange{"tokens_per_scan", 1, 4, &Limits::tokens_per_scan},
    LimitRange{"verified_tokens_max", 1, 4, &Limits::verified_tokens_max},
    LimitRange{"observer_untaken_bytes", 1, 128, &Limits::observer_untaken_bytes},
};

}  // namespace

void draw_etcd_limits(io::sim::Decisions& decisions, Plan& plan) {
  for (const LimitRange& limit : kLimits) draw_limit(decisions, limit.name, limit.first, limit.last, plan);
}

bool use_etcd_limit(std::string_view name, std::uint64_t value, ::etcd::ServerConfig& config) {
  for (const LimitRange& limit : kLimits) {
    if (limit.name != name) continue;
    config.tuning.limits.*limit.field = value;
    return true;
  }
  return false;
}

std::string_view zero_in(const Limits& limits) {
  for (const LimitRange& limit : kLimits) {
    if (limits.*limit.field == 0) return limit.name;
  }
  return {};
}

}  // namespace sim::etcd
