// sim/service/model/upgrades_in_turn.h: the rows that a backup would get if each later release were deployed, and left alone until it is quiet.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <utility>

#include "sim/service/model/execution.h"
#include "sim/service/model/rows.h"
#include "sim/service/model/workload.h"

namespace sim::service::inline lockstep_internal {

using TaskNames = std::set<std::pair<std::string, std::string>>;  // tables and keys

// Runs the hooks, fills and migrations of each version after `moment.version`, and the tasks that hooks start or, in `begun`, have started.
// The result omits each table whose rows depend on the clocks or on the order of those tasks. It is empty if the upgrade cannot finish
// without other work.
Tables rows_after_upgrades_in_turn(const Workload& workload, const Tables& backup, const Moment& moment, const TaskNames& begun);

}  // namespace sim::service
