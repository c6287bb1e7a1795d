// sim/etcd/scenario/checks.h: the scenario `checks`, in which members compare their states and scrub their stores.
//
// In one seed of three, a bit flips in the store of a minority while the members run, and no other fault occurs. The cluster must detect it
// within a time limit, and the alarm must name that member. The other seeds have the other faults, as in `cluster`, and must raise no
// alarm. A client also requests downgrades. For the operator's view of corruption, see docs/operating/troubleshooting.md.
#pragma once

#include <memory>

#include "sim/system_under_test.h"

namespace sim::etcd::inline lockstep_internal {

std::unique_ptr<Scenario> make_checks();
// Members that repair themselves, while one disk after the other is corrupted or lost.
std::unique_ptr<Scenario> make_repair();
// `renewal`: members restart themselves to renew their flight recordings.
std::unique_ptr<Scenario> make_renewal();

}  // namespace sim::etcd
