#include "sim/etcd/sizes/limit_sizes.h"

#include <array>

#include "sim/node/sizes/limit_sizes.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

using ::etcd::Limits;
using EtcdLimit = LimitRange<Limits>;

// These limits may delay the expiry of leases slightly. lease_rules() in lease/lease_clients.cc computes by how much.
constexpr std::array kLimits = {
    EtcdLimit{"lease_revokes_per_scan", 3, 10, &Limits::lease_revokes_per_scan},
    EtcdLimit{"lease_revokes_under_way", 1, 4, &Limits::lease_revokes_under_way},
    EtcdLimit{"lease_checkpoints_per_scan", 1, 6, &Limits::lease_checkpoints_per_scan},
    EtcdLimit{"lease_pile_up", 2, 20, &Limits::lease_pile_up},
    EtcdLimit{"lease_expiries_per_second", 16, 40, &Limits::lease_expiries_per_second},
    EtcdLimit{"renewals_waiting_max", 1, 4, &Limits::renewals_waiting_max},
    EtcdLimit{"renewals_asked_max", 1, 4, &Limits::renewals_asked_max},
    EtcdLimit{"renewals_untaken_bytes", 1, 64, &Limits::renewals_untaken_bytes},
    EtcdLimit{"lease_keys_slice_bytes", 1, 32, &Limits::lease_keys_slice_bytes},
    EtcdLimit{"lease_keys_joined_bytes", 1, 32, &Limits::lease_keys_joined_bytes},
    EtcdLimit{"backup_sorted_leases", 1, 5, &Limits::backup_sorted_leases},
    EtcdLimit{"watch_told_at_once_bytes", 1, 512, &Limits::watch_told_at_once_bytes},
    EtcdLimit{"watch_waiting_slices", 1, 8, &Limits::watch_waiting_slices},
    EtcdLimit{"watch_waiting_bytes", 64, 4 << 10, &Limits::watch_waiting_bytes},
    EtcdLimit{"watch_response_bytes", 1, 1 << 10, &Limits::watch_response_bytes},
    EtcdLimit{"watch_fragment_bytes", 1, 1 << 10, &Limits::watch_fragment_bytes},
    EtcdLimit{"watch_shared_bytes", 1, 256, &Limits::watch_shared_bytes},
    EtcdLimit{"watch_scans", 1, 3, &Limits::watch_scans},
    EtcdLimit{"response_part_bytes", 1, 256, &Limits::response_part_bytes},
    EtcdLimit{"password_tasks", 2, 5, &Limits::password_tasks},
    EtcdLimit{"large_txn_fields", 2, 12, &Limits::large_txn_fields},
    EtcdLimit{"large_txn_piece_bytes", 1, 64, &Limits::large_txn_piece_bytes},
    EtcdLimit{"large_txns_waiting", 1, 4, &Limits::large_txns_waiting},
    EtcdLimit{"txn_unreserved_bytes", 1, 256, &Limits::txn_unreserved_bytes},
    EtcdLimit{"tokens_per_scan", 1, 4, &Limits::tokens_per_scan},
    EtcdLimit{"verified_tokens_max", 1, 4, &Limits::verified_tokens_max},
    EtcdLimit{"observer_untaken_bytes", 1, 128, &Limits::observer_untaken_bytes},
};

}  // namespace

void draw_etcd_limits(io::sim::Decisions& decisions, Plan& plan) {
  for (const EtcdLimit& limit : kLimits) draw_limit(decisions, limit.name, limit.first, limit.last, plan);
}

bool use_etcd_limit(std::string_view name, std::uint64_t value, ::etcd::ServerConfig& config) {
  const EtcdLimit* const limit = find_limit(kLimits, name);
  if (limit != nullptr) config.tuning.limits.*limit->field = value;
  return limit != nullptr;
}

std::string_view zero_in(const Limits& limits) {
  for (const EtcdLimit& limit : kLimits) {
    if (limits.*limit.field == 0) return limit.name;
  }
  return {};
}

}  // namespace sim::etcd
