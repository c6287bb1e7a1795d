// sim/system_under_test.h: what the simulator's engine runs. `Tenant` and `Teller` are older names of these two classes.
#pragma once

#include "sim/report/teller.h"  // IWYU pragma: export
#include "sim/tenant.h"         // IWYU pragma: export

namespace sim::inline lockstep_internal {

// The members and the clients of one run, and the oracles that check them. Scenario::make_tenant() makes one for each run.
using SystemUnderTest = Tenant;
// Describes the messages, log entries and states of a run for its report. SystemUnderTest::teller() returns it.
using RunDescriber = Teller;

}  // namespace sim
