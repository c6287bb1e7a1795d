// sim/etcd/checks/version_plan.h: what clients ask about the version of the cluster, as lines of a trace.
//
//   version validate 6     could the cluster go back to 3.6?
//   version enable 6       it shall
//   version cancel         it shall not, after all
//   version look           what does some member say of it?
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/result.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::etcd {

enum class VersionVerb : std::uint8_t { validate, enable, cancel, look };

struct VersionLine {
  VersionVerb verb = VersionVerb::look;
  int minor = 0;  // of the first two
};

std::string to_text(const VersionLine& line);
// nullopt: the line is something else. invalid: it looks like one, and is none.
base::Result<std::optional<VersionLine>> parse_version_line(const std::string& text);

// Adds such a client after those that there are.
void draw_version_client(io::sim::Decisions& decisions, Plan& plan);
// In half of the seeds adds one that only looks.
void draw_looks(io::sim::Decisions& decisions, Plan& plan);

}  // namespace sim::etcd
