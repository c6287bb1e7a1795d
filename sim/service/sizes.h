// sim/service/sizes.h: the settings of a service's members: those of every node (sim/node/sizes/sizes.h), and the session timeout.
#pragma once

#include <optional>

#include "core/base/result.h"
#include "core/base/time.h"
#include "core/service/application.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::service {

struct Settings {
  ::service::Options options;                     // that all members share
  std::optional<base::Duration> session_timeout;  // replaces the service's own
};

// Adds the service's size to plan.sizes, and adapts some of the node's if they are drawn already.
void draw_sizes(io::sim::Decisions& decisions, Plan& plan);
// A setting that the plan does not name has its default. `invalid` if a size is unknown or out of range.
base::Result<Settings> settings_of(const Plan& plan);

}  // namespace sim::service
