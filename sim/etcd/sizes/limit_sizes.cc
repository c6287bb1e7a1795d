#include "sim/etcd/sizes/limit_sizes.h"

#include <array>
#include <string>

namespace sim::etcd {

namespace {

using ::etcd::Limits;
using io::sim::Decisions;
using io::sim::Identity;

constexpr std::uint32_t kBoundedPerMillion = 500'000;  // of the seeds
constexpr std::uint32_t kOfThemPerMillion = 600'000;   // of the bounds

// Drawn [first, last).
struct BoundRange {
  std::string_view name;
  std::uint64_t first;
  std::uint64_t last;
  std::uint64_t Limits::*field;
};
// Leases may end late for these, but not by much: lease_rules() in lease/lease_clients.cc says how late.
constexpr std::array kBounds = {
    BoundRange{"lease_revokes_per_scan", 3, 10, &Limits::lease_revokes_per_scan},
    BoundRange{"lease_revokes_under_way", 1, 4, &Limits::lease_revokes_under_way},
    BoundRange{"lease_checkpoints_per_scan", 1, 6, &Limits::lease_checkpoints_per_scan},
    BoundRange{"lease_pile_up", 2, 20, &Limits::lease_pile_up},
    BoundRange{"lease_expiries_per_second", 16, 40, &Limits::lease_expiries_per_second},
    BoundRange{"renewals_waiting_max", 1, 4, &Limits::renewals_waiting_max},
    BoundRange{"renewals_asked_max", 1, 4, &Limits::renewals_asked_max},
    BoundRange{"renewals_untaken_bytes", 1, 64, &Limits::renewals_untaken_bytes},
    BoundRange{"watch_told_at_once_bytes", 1, 512, &Limits::watch_told_at_once_bytes},
    BoundRange{"watch_waiting_slices", 1, 8, &Limits::watch_waiting_slices},
    BoundRange{"watch_waiting_bytes", 64, 4 << 10, &Limits::watch_waiting_bytes},
    BoundRange{"large_txn_fields", 2, 12, &Limits::large_txn_fields},
    BoundRange{"large_txn_piece_bytes", 1, 64, &Limits::large_txn_piece_bytes},
    BoundRange{"large_txns_waiting", 1, 4, &Limits::large_txns_waiting},
    BoundRange{"large_answer_bytes", 32, 512, &Limits::large_answer_bytes},
    BoundRange{"large_answer_part_bytes", 1, 128, &Limits::large_answer_part_bytes},
    BoundRange{"tokens_per_scan", 1, 4, &Limits::tokens_per_scan},
    BoundRange{"readers_per_turn", 1, 4, &Limits::readers_per_turn},
    BoundRange{"cut_entries_max", 5, 40, &Limits::cut_entries_max},  // a tick; with fewer a member needs a minute to open its gate
    BoundRange{"freed_changes", 1, 20, &Limits::freed_changes},
    BoundRange{"recent_rows", 1, 8, &Limits::recent_rows},
    BoundRange{"held_call_bytes", 1, 64, &Limits::held_call_bytes},
    BoundRange{"waiting_clients", 1, 6, &Limits::waiting_clients},
    BoundRange{"observer_untaken_bytes", 1, 128, &Limits::observer_untaken_bytes},
    BoundRange{"backup_untaken_seconds", 1, 3, &Limits::backup_untaken_seconds},
    BoundRange{"parked_calls", 1, 4, &Limits::parked_calls},
    BoundRange{"overdue_per_turn", 1, 4, &Limits::overdue_per_turn},
};

}  // namespace

void draw_limit_sizes(Decisions& decisions, Plan& plan) {
  if (!decisions.happens("plan-has-bounds", {}, kBoundedPerMillion)) return;
  for (const BoundRange& bound : kBounds) {
    const Identity who{io::sim::key(bound.name)};
    if (!decisions.happens("plan-bound-on", who, kOfThemPerMillion)) continue;
    plan.sizes[std::string(bound.name)] = bound.first + decisions.below("plan-bound", who, bound.last - bound.first);
  }
}

bool use_bound_size(std::string_view name, std::uint64_t value, ::etcd::ServerConfig& config) {
  for (const BoundRange& bound : kBounds) {
    if (bound.name != name) continue;
    config.tuning.limits.*bound.field = value;
    return true;
  }
  return false;
}

std::string_view zero_in(const Limits& limits) {
  for (const BoundRange& bound : kBounds) {
    if (limits.*bound.field == 0) return bound.name;
  }
  return {};
}

}  // namespace sim::etcd
