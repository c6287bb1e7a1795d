// sim/service/scenario/service_run.h: the members of a service, its clients, and the node's operators and oracles.
#pragma once

#include <memory>
#include <string_view>

#include "core/base/result.h"
#include "sim/plan/plan.h"
#include "sim/service/model/workload.h"
#include "sim/system_under_test.h"
#include "sim/verdict.h"

namespace sim::service::inline lockstep_internal {

// The end of a `traced` line (sim/node/spans/span_clients.h). The members' own sampling traces the service's methods.
inline constexpr std::string_view kTracedCall = "status";

// `invalid` if the plan has an unknown size or line. All references outlive the result.
base::Result<std::unique_ptr<SystemUnderTest>> make_run(const Plan& plan, const Workload& workload, Findings& findings);

}  // namespace sim::service
