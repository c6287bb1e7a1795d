#include "io/sim/late_work.h"

namespace io::sim::inline lockstep_internal {

std::optional<VirtualTime> LateWork::postpone() {
  Host& host = life_.host;
  if (late_until_) {
    if (host.now() >= *late_until_) late_until_.reset();
    return late_until_;
  }
  const std::uint64_t millisecond = host.now().millisecond();
  const Identity identity{host.key(), life_.incarnation, queue_, step_, millisecond, ordinal_.next(millisecond)};
  Decisions& decisions = host.decisions();
  if (!decisions.happens("node.late_work", identity, host.faults.late_work_per_million)) return std::nullopt;
  if (decisions.below("node.late_queue", {queue_}, 2) != 0) return std::nullopt;
  host.count(FaultKind::late_work);
  late_until_ = host.now() + draw_latency(decisions, "node.late_work_time", identity, host.faults.late_work);
  return late_until_;
}

}  // namespace io::sim
