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

using NodeLimit = LimitRange<Tuning>;
constexpr std::array kNodeLimits = {
    NodeLimit{"large_answer_bytes", 32, 512, &Tuning::large_answer_bytes},
    NodeLimit{"large_answer_part_bytes", 1, 128, &Tuning::large_answer_part_bytes},
    NodeLimit{"readers_per_turn", 1, 4, &Tuning::readers_per_turn},
    NodeLimit{"cut_entries_max", 5, 40, &Tuning::cut_entries_max},  // per tick; with fewer, a member needs a minute to open its gate
    NodeLimit{"freed_changes", 1, 20, &Tuning::freed_changes},
    NodeLimit{"recent_rows", 1, 8, &Tuning::recent_rows},
    NodeLimit{"store_bulk_bytes_min", 1, 12, &Tuning::store_bulk_bytes_min},
    NodeLimit{"store_volume_bytes", 32, 2048, &Tuning::store_volume_bytes},
    NodeLimit{"store_volume_buffer_bytes", 1, 512, &Tuning::store_volume_buffer_bytes},
    NodeLimit{"store_fill_unsynced_bytes", 1, 2048, &Tuning::store_fill_unsynced_bytes},
    NodeLimit{"recent_value_bytes", 1, 128, &Tuning::recent_value_bytes},
    NodeLimit{"group_commit_entries", 1, 5, &Tuning::group_commit_entries},
    NodeLimit{"group_commit_bytes", 1, 1024, &Tuning::group_commit_bytes},
    NodeLimit{"log_scrub_window_bytes", 512, 8 << 10, &Tuning::log_scrub_window_bytes},
    NodeLimit{"log_retired_per_job", 1, 3, &Tuning::log_retired_per_job},
    NodeLimit{"held_call_bytes", 1, 64, &Tuning::held_call_bytes},
    NodeLimit{"waiting_clients", 1, 6, &Tuning::waiting_clients},
    NodeLimit{"backup_untaken_seconds", 1, 3, &Tuning::backup_untaken_seconds},
    NodeLimit{"parked_calls", 1, 4, &Tuning::parked_calls},
    NodeLimit{"overdue_per_turn", 1, 4, &Tuning::overdue_per_turn},
    NodeLimit{"successor_lag_entries", 1, 20, &Tuning::successor_lag_entries},
    NodeLimit{"abandoned_proposals", 1, 4, &Tuning::abandoned_proposals},
    NodeLimit{"recent_state_hashes", 64, 256, &Tuning::recent_state_hashes},
    NodeLimit{"store_readers_max", 1, 3, &Tuning::store_readers_max},
    NodeLimit{"backup_chunks_per_turn", 1, 3, &Tuning::backup_chunks_per_turn},
    NodeLimit{"backup_freed_on_loop_bytes", 1, 1024, &Tuning::backup_freed_on_loop_bytes},
    NodeLimit{"log_page_bytes", 256, 8 << 10, &Tuning::log_page_bytes},
    NodeLimit{"json_on_loop_bytes", 16, 256, &Tuning::json_on_loop_bytes},
    NodeLimit{"json_piece_bytes", 16, 512, &Tuning::json_piece_bytes},
    NodeLimit{"small_answer_bytes", 32, 512, &Tuning::small_answer_bytes},
    NodeLimit{"free_calls", 1, 5, &Tuning::free_calls},
    NodeLimit{"server_stream_window_bytes", 512, 4 << 10, &Tuning::stream_window_bytes},
    NodeLimit{"socket_write_bytes", 16, 512, &Tuning::socket_write_bytes},
    NodeLimit{"compression_bytes_per_turn", 1088, 1536, &Tuning::compression_bytes_per_turn},  // each message counts as 1024 more
    NodeLimit{"compressed_part_bytes", 1, 128, &Tuning::compressed_part_bytes},
};

}  // namespace

void draw_limit(Decisions& decisions, std::string_view name, std::uint64_t first, std::uint64_t last, Plan& plan) {
  const Identity who{io::sim::key(name)};
  if (!decisions.happens("plan-has-bounds", {}, kLimitedPerMillion) || !decisions.happens("plan-bound-on", who, kOfThemPerMillion)) return;
  plan.sizes[std::string(name)] = first + decisions.below("plan-bound", who, last - first);
}

void draw_limit_sizes(Decisions& decisions, Plan& plan) {
  for (const NodeLimit& bound : kNodeLimits) draw_limit(decisions, bound.name, bound.first, bound.last, plan);
}

bool use_limit_size(std::string_view name, std::uint64_t value, node::Tuning& tuning) {
  const NodeLimit* const limit = find_limit(kNodeLimits, name);
  if (limit != nullptr) tuning.*limit->field = value;
  return limit != nullptr;
}

std::string_view zero_in(const Tuning& tuning) {
  for (const NodeLimit& bound : kNodeLimits) {
    if (tuning.*bound.field == 0) return bound.name;
  }
  return {};
}

}  // namespace sim
