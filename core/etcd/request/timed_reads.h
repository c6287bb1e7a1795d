// core/etcd/request/timed_reads.h: records the latency of reads for the request metrics. Writes are recorded by the kind of their command
// (log_write.h).
#pragma once

#include <cstdint>

#include "core/etcd/request/service_context.h"
#include "io/measure_list.h"

namespace etcd::inline lockstep_internal {

// Records the time since the request arrived. As in etcd, slow reads count as slow applies.
inline void note_read(const ServiceContext& context, TimedRead what, bool is_good, base::Instant asked_at) {
  io::Measures& measures = context.world.observer.measures();
  const base::Duration duration = context.world.clock.moment() - asked_at;
  measures.add(io::TimedByKind::request, static_cast<std::uint8_t>(what), is_good, duration);
  measures.note_apply(duration);
}

}  // namespace etcd
