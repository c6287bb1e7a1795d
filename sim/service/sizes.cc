#include "sim/service/sizes.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <iterator>
#include <string>
#include <string_view>
#include <type_traits>

namespace sim::service {

namespace {

using node::Tuning;
using std::chrono::milliseconds;

// Delays are in milliseconds.
template <auto kField>
void set_tuning(Settings& settings, std::uint64_t value) {
  auto& field = settings.options.tuning.*kField;
  if constexpr (std::is_same_v<decltype(field), base::Duration&>) field = milliseconds(value);
  else field = value;
}

void set_kept_entries(Settings& settings, std::uint64_t value) {
  settings.options.tuning.kept_entries_max = value;
  settings.options.tuning.catch_up_entries = value / 4;
}

// These two keep each other's value, so their order does not matter.
void set_heartbeat(Settings& settings, std::uint64_t value) {
  node::Config& config = settings.options.config;
  config.election_timeout = config.election_timeout / config.heartbeat_interval * milliseconds(value);
  config.heartbeat_interval = milliseconds(value);
}
void set_election_ticks(Settings& settings, std::uint64_t value) {
  settings.options.config.election_timeout = settings.options.config.heartbeat_interval * static_cast<std::int64_t>(value);
}

void set_memory_limit(Settings& settings, std::uint64_t value) { settings.options.config.memory_limit_bytes = value; }
void set_session_timeout(Settings& settings, std::uint64_t value) { settings.session_timeout = milliseconds(value); }

struct Size {
  std::string_view name;
  std::uint64_t first;
  std::uint64_t last;
  void (*use)(Settings& settings, std::uint64_t value);
  std::uint32_t per_million = 1'000'000;  // of the seeds
};

constexpr Size kSizes[] = {
    {"log_segment_bytes", 16 << 10, 64 << 10, set_tuning<&Tuning::log_segment_bytes>},
    {"apply_slice_entries", 1, 64, set_tuning<&Tuning::apply_slice_entries>},
    {"kept_entries_max", 30, 150, set_kept_entries},
    {"truncate_step_entries", 1, 25, set_tuning<&Tuning::truncate_step_entries>},
    {"kept_on_disk_bytes_max", 32 << 10, 512 << 10, set_tuning<&Tuning::kept_on_disk_bytes_max>},
    {"unmaterialised_bytes_max", 2 << 10, 64 << 10, set_tuning<&Tuning::unmaterialised_bytes_max>},
    {"store_batch_rows", 1, 50, set_tuning<&Tuning::store_batch_rows>},
    {"store_batch_delay_ms", 1, 100, set_tuning<&Tuning::store_batch_delay>},
    {"store_wal_bytes_max", 256 << 10, 2 << 20, set_tuning<&Tuning::store_wal_bytes_max>},
    {"store_checkpoint_delay_ms", 50, 5000, set_tuning<&Tuning::store_checkpoint_delay>},
    {"store_vacuum_pages", 1, 64, set_tuning<&Tuning::store_vacuum_pages>},
    {"store_vacuum_delay_ms", 20, 1000, set_tuning<&Tuning::store_vacuum_delay>},
    {"store_page_cache_bytes", 64 << 10, 1 << 20, set_tuning<&Tuning::store_page_cache_bytes>},
    {"recent_rows", 1, 16, set_tuning<&Tuning::recent_rows>, 500'000},
    {"large_answer_bytes", 4, 64, set_tuning<&Tuning::large_answer_bytes>, 250'000},
    {"large_answer_part_bytes", 8, 64, set_tuning<&Tuning::large_answer_part_bytes>},
    {"held_call_bytes", 1 << 10, 4 << 10, set_tuning<&Tuning::held_call_bytes>, 100'000},
    {"unapplied_entries_max", 2, 20, set_tuning<&Tuning::unapplied_entries_max>, 200'000},
    {"readers_per_turn", 1, 3, set_tuning<&Tuning::readers_per_turn>, 200'000},
    {"memory_limit_bytes", 32 << 10, 256 << 10, set_memory_limit, 250'000},
    {"heartbeat_ms", 40, 150, set_heartbeat},
    {"election_ticks", 5, 10, set_election_ticks},
    {"session_timeout_ms", 200, 6000, set_session_timeout, 400'000},
};

}  // namespace

void draw_sizes(io::sim::Decisions& decisions, Plan& plan) {
  for (const Size& size : kSizes) {
    const io::sim::Identity name{io::sim::key(size.name)};
    if (!decisions.happens("plan-has-size", name, size.per_million)) continue;
    plan.sizes[std::string(size.name)] = size.first + decisions.below("plan-size", name, size.last - size.first + 1);
  }
}

base::Result<Settings> settings_of(const Plan& plan) {
  Settings settings;
  // The engine's oracles expect a member to find damage only when it uses the data, and then to stop without an alarm.
  settings.options.tuning.store_scrub_bytes = 0;
  settings.options.config.reports_damage = false;
  for (const auto& size : plan.sizes) {
    const Size* const known = std::find_if(std::begin(kSizes), std::end(kSizes), [&](const Size& one) { return one.name == size.first; });
    if (known == std::end(kSizes)) return base::fail(base::Code::invalid, "unknown size `" + size.first + "`");
    if (size.second < known->first || size.second > known->last) {
      return base::fail(base::Code::invalid,
                        "`" + size.first + "` must be in [" + std::to_string(known->first) + ", " + std::to_string(known->last) + "]");
    }
    known->use(settings, size.second);
  }
  return settings;
}

}  // namespace sim::service
