// sim/features.h: the features that a run reports with Findings::on_feature(). A campaign lists the pairs that never ran together.
#pragma once

#include <cstdint>
#include <string_view>

namespace sim::inline lockstep_internal {

enum class Feature : std::uint8_t {
  // Every node
  quota,       // the members had one
  repair,      // a member took a step of a repair
  membership,  // an operator completed a change
  archiver,    // it began a base
  backup,
  restore,   // a backup was restored at the end
  upgrade,   // a machine ran an older level or version, and later a newer one
  rollback,  // the reverse
  renewal,
  authentication,

  // etcd
  watches,
  leases,
  locks,
  auto_compaction,  // it was on, and the store was compacted

  // Services
  crashing_handlers,
  timers,
  tasks,
  outboxes,
  streams,
  index_fills,
  drops,
  edits,
  wrong_builds,  // a member refused one
  idempotency_keys,
  migrations,
};

std::string_view feature_name(Feature feature);

}  // namespace sim
