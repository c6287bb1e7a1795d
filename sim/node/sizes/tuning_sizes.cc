#include "sim/node/sizes/tuning_sizes.h"

#include <algorithm>
#include <array>
#include <bit>
#include <string>

#include "core/base/assert.h"
#include "sim/node/sizes/sizes.h"

namespace sim::inline lockstep_internal {

namespace {

using node::Tuning;

constexpr std::uint32_t kTunedSeedsPerMillion = 400'000;
constexpr std::uint32_t kTunedSizesPerMillion = 500'000;

// The value is drawn from [first, last).
struct TuningRange {
  std::string_view name;
  std::uint64_t first;
  std::uint64_t last;
  void (*set)(Tuning& tuning, std::uint64_t value);
};

template <auto kField>
void set_count(Tuning& tuning, std::uint64_t value) {
  tuning.*kField = value;
}
template <auto kField>
void set_delay(Tuning& tuning, std::uint64_t milliseconds) {
  tuning.*kField = std::chrono::milliseconds(std::min<std::uint64_t>(milliseconds, UINT32_MAX));
}
template <auto kField>
void set_peer_count(Tuning& tuning, std::uint64_t value) {
  tuning.peer.*kField = static_cast<std::size_t>(value);
}
template <auto kField>
void set_peer_delay(Tuning& tuning, std::uint64_t milliseconds) {
  tuning.peer.*kField = std::chrono::milliseconds(std::min<std::uint64_t>(milliseconds, UINT32_MAX));
}

constexpr std::array kTuningRanges = {
    TuningRange{"append_bytes_max", 64, 16 << 10, set_count<&Tuning::append_bytes_max>},
    TuningRange{"in_flight_appends_max", 1, 16, set_count<&Tuning::in_flight_appends_max>},
    TuningRange{"in_flight_bytes_max", 256, 64 << 10, set_count<&Tuning::in_flight_bytes_max>},
    // The first tick may come at once, so with fewer a request is repeated before a slow response can arrive.
    TuningRange{"read_retry_ticks", 3, 12, set_count<&Tuning::read_retry_ticks>},
    TuningRange{"forward_bytes_max", 16, 4 << 10, set_count<&Tuning::forward_bytes_max>},
    TuningRange{"apply_slice_bytes", 16, 4 << 10, set_count<&Tuning::apply_slice_bytes>},
    TuningRange{"write_batch_bytes", 256, 16 << 10, set_count<&Tuning::write_batch_bytes>},
    TuningRange{"store_batch_bytes", 256, 64 << 10, set_count<&Tuning::store_batch_bytes>},
    // This range is not below the largest `store_snapshot_wal_bytes` in sizes.cc.
    TuningRange{"store_snapshot_wal_bytes_max", 8 << 20, 16 << 20, set_count<&Tuning::store_snapshot_wal_bytes_max>},
    TuningRange{"cold_row_threads", 1, 4, set_count<&Tuning::cold_row_threads>},
    TuningRange{"restart_lag_entries", 2, 64, set_count<&Tuning::restart_lag_entries>},
    // This range is not above the 100 ms that docs/internals/fault-model.md states.
    TuningRange{"log_proof_delay_ms", 1, 100, set_delay<&Tuning::log_proof_delay>},
    TuningRange{"log_retry_delay_ms", 20, 500, set_delay<&Tuning::log_retry_delay>},
    TuningRange{"store_retry_delay_ms", 20, 500, set_delay<&Tuning::store_retry_delay>},
    TuningRange{"store_space_delay_ms", 50, 1500, set_delay<&Tuning::store_space_delay>},
    TuningRange{"unread_output_timeout_ms", 1000, 16'000, set_delay<&Tuning::unread_output_timeout>},
    TuningRange{"partial_request_timeout_ms", 3000, 16'000, set_delay<&Tuning::partial_request_timeout>},
    TuningRange{"peer_packet_bytes", 256, 16 << 10, set_peer_count<&peer::Options::packet_bytes>},
    TuningRange{"peer_tunnel_buffer_bytes", 512, 16 << 10, set_peer_count<&peer::Options::tunnel_buffer_bytes>},
    // Together, the longest wait and the timeout stay within kReconnectedWithin (sim/oracles/hindrances.h).
    TuningRange{"peer_redial_first_ms", 1, 100, set_peer_delay<&peer::Options::redial_first>},
    TuningRange{"peer_redial_last_ms", 100, 1000, set_peer_delay<&peer::Options::redial_last>},
    TuningRange{"peer_redial_refused_ms", 500, 5000, set_peer_delay<&peer::Options::redial_refused>},
    TuningRange{"peer_connect_timeout_ms", 500, 2000, set_peer_delay<&peer::Options::connect_timeout>},
    TuningRange{"peer_reverse_delay_ms", 20, 500, set_peer_delay<&peer::Options::dial_patience>},
};

}  // namespace

void draw_tuning_size(io::sim::Decisions& decisions, std::string_view name, std::uint64_t first, std::uint64_t last, Plan& plan) {
  ASSERT(0 < first && first < last);
  const io::sim::Identity who{io::sim::key(name)};
  if (!decisions.happens("plan-has-tuning", {}, kTunedSeedsPerMillion)) return;
  if (!decisions.happens("plan-tuning-on", who, kTunedSizesPerMillion)) return;
  const auto doublings = static_cast<std::uint64_t>(std::bit_width((last - 1) / first));
  const std::uint64_t least = first << decisions.below("plan-tuning-magnitude", who, doublings);
  plan.sizes[std::string(name)] = least + decisions.below("plan-tuning", who, std::min(least, last - least));
}

void draw_tuning_sizes(io::sim::Decisions& decisions, Plan& plan) {
  for (const TuningRange& range : kTuningRanges) draw_tuning_size(decisions, range.name, range.first, range.last, plan);
}

bool use_tuning_size(std::string_view name, std::uint64_t value, Tuning& tuning) {
  for (const TuningRange& range : kTuningRanges) {
    if (range.name != name) continue;
    range.set(tuning, value);
    return true;
  }
  return false;
}

std::string_view zero_tuning_size(const Plan& plan) {
  for (const TuningRange& range : kTuningRanges) {
    if (size_or(plan, range.name, 1) == 0) return range.name;
  }
  return {};
}

}  // namespace sim
