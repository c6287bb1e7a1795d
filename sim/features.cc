#include "sim/features.h"

#include "core/base/assert.h"

namespace sim::inline lockstep_internal {

std::string_view feature_name(Feature feature) {
  switch (feature) {
    case Feature::quota: return "quota";
    case Feature::repair: return "repair";
    case Feature::membership: return "membership";
    case Feature::archiver: return "archiver";
    case Feature::backup: return "backup";
    case Feature::restore: return "restore";
    case Feature::upgrade: return "upgrade";
    case Feature::rollback: return "rollback";
    case Feature::renewal: return "renewal";
    case Feature::authentication: return "authentication";
    case Feature::watches: return "watches";
    case Feature::leases: return "leases";
    case Feature::locks: return "locks";
    case Feature::auto_compaction: return "auto_compaction";
    case Feature::crashing_handlers: return "crashing_handlers";
    case Feature::timers: return "timers";
    case Feature::tasks: return "tasks";
    case Feature::outboxes: return "outboxes";
    case Feature::streams: return "streams";
    case Feature::index_fills: return "index_fills";
    case Feature::migrations: return "migrations";
    case Feature::drops: return "drops";
    case Feature::edits: return "edits";
    case Feature::wrong_builds: return "wrong_builds";
    case Feature::idempotency_keys: return "idempotency_keys";
  }
  ASSERT(false && "a feature outside the enumeration");
  return {};
}

}  // namespace sim
