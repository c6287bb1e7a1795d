// sim/etcd/checks/version_plan.h: the plan lines of the client that sends cluster version requests.
//
//   version validate 6     checks whether the cluster could downgrade to 3.6
//   version enable 6       starts that downgrade
//   version cancel         cancels the downgrade
//   version look           reads the downgrade information from one member
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/result.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::etcd::inline lockstep_internal {

enum class VersionVerb : std::uint8_t { validate, enable, cancel, look };

struct VersionLine {
  VersionVerb verb = VersionVerb::look;
  int minor = 0;  // for validate and enable
};

std::string to_text(const VersionLine& line);
// Returns nullopt for a line of another kind, and Code::invalid for a malformed line of this kind.
base::Result<std::optional<VersionLine>> parse_version_line(const std::string& text);

// Appends such a client to the plan.
void draw_version_client(io::sim::Decisions& decisions, Plan& plan);

}  // namespace sim::etcd
