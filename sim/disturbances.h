// sim/disturbances.h: kills and pauses a client's process when its plan says so.
#pragma once

#include <cstdint>
#include <vector>

#include "core/base/time.h"
#include "sim/alarms.h"
#include "sim/plan/draft.h"
#include "sim/system_under_test.h"

namespace sim::inline lockstep_internal {

// Call it at each start of the client's process. `now` is the true time, and `machines` outlives `alarms`.
inline void arm_disturbances(const std::vector<Disturbance>& disturbances, base::Duration now, base::Duration faults_until,
                             std::uint32_t client, Machines& machines, Alarms& alarms) {
  for (const Disturbance& one : disturbances) {
    if (one.at < now || one.at >= faults_until) continue;
    alarms.after(one.at - now, [&machines, client, one] {
      if (one.is_kill) machines.kill_client(client, one.lasting);
      else machines.pause_client(client, one.lasting);
    });
  }
}

}  // namespace sim
