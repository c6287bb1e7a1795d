#include "core/etcd/server/options.h"

#include <algorithm>

namespace etcd::inline lockstep_internal {

CompactionPace compaction_pace(const ServerConfig& config) {
  constexpr std::uint64_t kKeysPerVersion = 4;    // visiting a key costs less than dropping a version
  constexpr std::uint64_t kVersionsMax = 10'000;  // a slice is one turn, and nothing else happens meanwhile
  CompactionPace pace;
  pace.slice.versions = std::clamp<std::uint64_t>(config.compaction_batch_limit, 1, kVersionsMax);
  pace.slice.keys = pace.slice.versions * kKeysPerVersion;
  pace.pause = config.compaction_sleep_interval;
  pace.unmaterialised_bytes_max = config.tuning.unmaterialised_bytes_max / 4;  // the rest is for writes
  pace.block_size = config.tuning.index_block_size;
  return pace;
}

}  // namespace etcd
