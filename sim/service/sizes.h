// sim/service/sizes.h: the settings that a seed draws for a service's members. They are so small that every run truncates logs, sends
// snapshots and reads rows from the disk.
#pragma once

#include <optional>

#include "core/base/result.h"
#include "core/base/time.h"
#include "core/service/application.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::service {

struct Settings {
  ::service::Options options;                     // without names and addresses
  std::optional<base::Duration> session_timeout;  // replaces the service's own
};

// Fills plan.sizes.
void draw_sizes(io::sim::Decisions& decisions, Plan& plan);
// A setting that the plan does not name has its default. `invalid` if a size is unknown or out of range.
base::Result<Settings> settings_of(const Plan& plan);

}  // namespace sim::service
