// sim/service/limits/scenario.h: the scenario `limits`. It takes a member to the limit of its disk, of its memory or of its waiting calls.
//
// It tests the framework with a service of its own (bulk_service.h), at sizes that the reference could not follow.
#pragma once

#include <memory>

#include "sim/system_under_test.h"

namespace sim::service::inline lockstep_internal {

std::unique_ptr<Scenario> make_limits();

}  // namespace sim::service
