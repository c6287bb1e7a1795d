#include "sim/etcd/sizes/limit_sizes.h"

#include <array>
#include <string>

namespace sim::etcd {

namespace {

using ::etcd::Limits;
using ::etcd::Tuning;
using io::sim::Decisions;
using io::sim::Identity;

constexpr std::uint32_t kLimitedPerMillion = 500'000;  // of the seeds
constexpr std::uint32_t kOfThemPerMillion = 600'000;   // of the limits

// The value is drawn from [first, last).
struct LimitRange {
  std::string_view name;
  std::uint64_t first;
  std::uint64_t last;
  std::uint64_t Limits::*field;                 // of etcd, or null:
  std::uint64_t Tuning::*node_field = nullptr;  // of the node
};
// These limits may delay the expiry of leases slightly. lease_rules() in lease/lease_clients.cc computes by how much.
constexpr std::array kBounds = {
    LimitRange{"lease_revokes_per_scan", 3, 10, &Limits::lease_revokes_per_scan},
    LimitRange{"lease_revokes_under_way", 1, 4, &Limits::lease_revokes_under_way},
    LimitRange{"lease_checkpoints_per_scan", 1, 6, &Limits::lease_checkpoints_per_scan},
    LimitRange{"lease_pile_up", 2, 20, &Limits::lease_pile_up},
    LimitRange{"lease_expiries_per_second", 16, 40, &Limits::lease_expiries_per_second},
    LimitRange{"renewals_waiting_max", 1, 4, &Limits::renewals_waiting_max},
    LimitRange{"renewals_asked_max", 1, 4, &Limits::renewals_asked_max},
    LimitRange{"renewals_untaken_bytes", 1, 64, &Limits::renewals_untaken_bytes},
    LimitRange{"watch_told_at_once_bytes", 1, 512, &Limits::watch_told_at_once_bytes},
    LimitRange{"watch_waiting_slices", 1, 8, &Limits::watch_waiting_slices},
    LimitRange{"watch_waiting_bytes", 64, 4 << 10, &Limits::watch_waiting_bytes},
    LimitRange{"large_txn_fields", 2, 12, &Limits::large_txn_fields},
    LimitRange{"large_txn_piece_bytes", 1, 64, &Limits::large_txn_piece_bytes},
    LimitRange{"large_txns_waiting", 1, 4, &Limits::large_txns_waiting},
    LimitRange{"large_answer_bytes", 32, 512, nullptr, &Tuning::large_answer_bytes},
    LimitRange{"large_answer_part_bytes", 1, 128, nullptr, &Tuning::large_answer_part_bytes},
    LimitRange{"tokens_per_scan", 1, 4, &Limits::tokens_per_scan},
    LimitRange{"readers_per_turn", 1, 4, nullptr, &Tuning::readers_per_turn},
    LimitRange{"cut_entries_max", 5, 40, nullptr,
               &Tuning::cut_entries_max},  // per tick; with fewer, a member needs a minute to open its gate
    LimitRange{"freed_changes", 1, 20, nullptr, &Tuning::freed_changes},
    LimitRange{"recent_rows", 1, 8, nullptr, &Tuning::recent_rows},
    LimitRange{"held_call_bytes", 1, 64, nullptr, &Tuning::held_call_bytes},
    LimitRange{"waiting_clients", 1, 6, nullptr, &Tuning::waiting_clients},
    LimitRange{"observer_untaken_bytes", 1, 128, &Limits::observer_untaken_bytes},
    LimitRange{"backup_untaken_seconds", 1, 3, nullptr, &Tuning::backup_untaken_seconds},
    LimitRange{"parked_calls", 1, 4, nullptr, &Tuning::parked_calls},
    LimitRange{"overdue_per_turn", 1, 4, nullptr, &Tuning::overdue_per_turn},
};

}  // namespace

void draw_limit_sizes(Decisions& decisions, Plan& plan) {
  if (!decisions.happens("plan-has-bounds", {}, kLimitedPerMillion)) return;
  for (const LimitRange& bound : kBounds) {
    const Identity who{io::sim::key(bound.name)};
    if (!decisions.happens("plan-bound-on", who, kOfThemPerMillion)) continue;
    plan.sizes[std::string(bound.name)] = bound.first + decisions.below("plan-bound", who, bound.last - bound.first);
  }
}

bool use_limit_size(std::string_view name, std::uint64_t value, ::etcd::ServerConfig& config) {
  for (const LimitRange& bound : kBounds) {
    if (bound.name != name) continue;
    (bound.field != nullptr ? config.tuning.limits.*bound.field : config.tuning.*bound.node_field) = value;
    return true;
  }
  return false;
}

std::string_view zero_in(const Tuning& tuning) {
  for (const LimitRange& bound : kBounds) {
    if ((bound.field != nullptr ? tuning.limits.*bound.field : tuning.*bound.node_field) == 0) return bound.name;
  }
  return {};
}

}  // namespace sim::etcd
