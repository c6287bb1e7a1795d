// io/sim/late_work.h: delays the work in one queue of a member, while the member handles its other inputs.
//
// Code that continues after a job, or on a later turn, must expect that the state has changed meanwhile. A simulated member has so little
// data that this window lasts microseconds, whereas a loaded server leaves it open for much longer. These delays widen it.
//
// Each seed picks about half of the queues by their names, so that the work in the others overtakes the delayed work.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "io/sim/decisions.h"
#include "io/sim/host.h"
#include "io/sim/virtual_time.h"

namespace io::sim::inline lockstep_internal {

class LateWork {
 public:
  // The queue has a separate object for each `step` that can be late, such as the start and the completion of its jobs.
  LateWork(Life& life, std::string_view queue, std::string_view step) : life_(life), queue_(key(queue)), step_(key(step)) {}

  // Call it when the step is due. If it returns a time, the caller waits until then and calls it again. No step is delayed twice.
  std::optional<VirtualTime> postpone();
  bool is_waiting() const { return late_until_.has_value(); }

 private:
  Life& life_;
  const std::uint64_t queue_;
  const std::uint64_t step_;
  MillisecondOrdinal ordinal_;
  std::optional<VirtualTime> late_until_;  // the deadline of the step that is waiting
};

}  // namespace io::sim
