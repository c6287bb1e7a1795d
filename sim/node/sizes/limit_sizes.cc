#include "sim/node/sizes/limit_sizes.h"

#include <array>
#include <string>

namespace sim::inline lockstep_internal {

namespace {

using io::sim::Decisions;
using io::sim::Identity;
using node::Tuning;

constexpr std::uint32_t kLimitedPerMillion = 500'000;  // the share of the seeds
constexpr std::uint32_t kOfThemPerMillion = 600'000;   // the share of the limits

// The value is drawn from [first, last).
struct LimitRange {
  std::string_view name;
  std::uint64_t first;
  std::uint64_t last;
  std::uint64_t Tuning::*field;
};
constexpr std::array kNodeLimits = {
    LimitRange{"large_answer_bytes", 32, 512, &Tuning::large_answer_bytes},
    LimitRange{"large_answer_part_bytes", 1, 128, &Tuning::large_answer_part_bytes},
    LimitRange{"readers_per_turn", 1, 4, &Tuning::readers_per_turn},
    LimitRange{"cut_entries_max", 5, 40, &Tuning::cut_entries_max},  // per tick; with fewer, a member needs a minute to open its gate
    LimitRange{"freed_changes", 1, 20, &Tuning::freed_changes},
    LimitRange{"recent_rows", 1, 8, &Tuning::recent_rows},
    LimitRange{"store_bulk_bytes_min", 1, 12, &Tuning::store_bulk_bytes_min},
    LimitRange{"store_volume_bytes", 32, 2048, &Tuning::store_volume_bytes},
    LimitRange{"store_volume_buffer_bytes", 1, 512, &Tuning::store_volume_buffer_bytes},
    LimitRange{"store_fill_unsynced_bytes", 1, 2048, &Tuning::store_fill_unsynced_bytes},
    LimitRange{"recent_value_bytes", 1, 128, &Tuning::recent_value_bytes},
    LimitRange{"group_commit_entries", 1, 5, &Tuning::group_commit_entries},
    LimitRange{"group_commit_bytes", 1, 1024, &Tuning::group_commit_bytes},
    LimitRange{"log_scrub_window_bytes", 512, 8 << 10, &Tuning::log_scrub_window_bytes},
    LimitRange{"log_retired_per_job", 1, 3, &Tuning::log_retired_per_job},
    LimitRange{"held_call_bytes", 1, 64, &Tuning::held_call_bytes},
    LimitRange{"waiting_clients", 1, 6, &Tuning::waiting_clients},
    LimitRange{"backup_untaken_seconds", 1, 3, &Tuning::backup_untaken_seconds},
    LimitRange{"parked_calls", 1, 4, &Tuning::parked_calls},
    LimitRange{"overdue_per_turn", 1, 4, &Tuning::overdue_per_turn},
    LimitRange{"successor_lag_entries", 1, 20, &Tuning::successor_lag_entries},
    LimitRange{"abandoned_proposals", 1, 4, &Tuning::abandoned_proposals},
    LimitRange{"recent_state_hashes", 64, 256, &Tuning::recent_state_hashes},
    LimitRange{"store_readers_max", 1, 3, &Tuning::store_readers_max},
    LimitRange{"backup_chunks_per_turn", 1, 3, &Tuning::backup_chunks_per_turn},
    LimitRange{"backup_freed_on_loop_bytes", 1, 1024, &Tuning::backup_freed_on_loop_bytes},
    LimitRange{"log_page_bytes", 256, 8 << 10, &Tuning::log_page_bytes},
    LimitRange{"json_on_loop_bytes", 16, 256, &Tuning::json_on_loop_bytes},
    LimitRange{"json_piece_bytes", 16, 512, &Tuning::json_piece_bytes},
    LimitRange{"small_answer_bytes", 32, 512, &Tuning::small_answer_bytes},
    LimitRange{"free_calls", 1, 5, &Tuning::free_calls},
    LimitRange{"server_stream_window_bytes", 512, 4 << 10, &Tuning::stream_window_bytes},
    LimitRange{"socket_write_bytes", 16, 512, &Tuning::socket_write_bytes},
    LimitRange{"compression_bytes_per_turn", 1088, 1536, &Tuning::compression_bytes_per_turn},  // each message counts as 1024 more
    LimitRange{"compressed_part_bytes", 1, 128, &Tuning::compressed_part_bytes},
};

}  // namespace

void draw_limit(Decisions& decisions, std::string_view name, std::uint64_t first, std::uint64_t last, Plan& plan) {
  const Identity who{io::sim::key(name)};
  if (!decisions.happens("plan-has-bounds", {}, kLimitedPerMillion) || !decisions.happens("plan-bound-on", who, kOfThemPerMillion)) return;
  plan.sizes[std::string(name)] = first + decisions.below("plan-bound", who, last - first);
}

void draw_limit_sizes(Decisions& decisions, Plan& plan) {
  for (const LimitRange& bound : kNodeLimits) draw_limit(decisions, bound.name, bound.first, bound.last, plan);
}

bool use_limit_size(std::string_view name, std::uint64_t value, node::Tuning& tuning) {
  for (const LimitRange& bound : kNodeLimits) {
    if (bound.name != name) continue;
    tuning.*bound.field = value;
    return true;
  }
  return false;
}

std::string_view zero_in(const Tuning& tuning) {
  for (const LimitRange& bound : kNodeLimits) {
    if (tuning.*bound.field == 0) return bound.name;
  }
  return {};
}

}  // namespace sim
