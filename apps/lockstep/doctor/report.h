// apps/lockstep/doctor/report.h: what was found, for people and for programs.
#pragma once

#include <string>

#include "apps/lockstep/bench/json.h"
#include "apps/lockstep/doctor/facts.h"
#include "apps/lockstep/doctor/finding.h"

namespace lockstep {

// Whether something is wrong. Advice alone is not.
bool is_healthy(const Findings& findings);

// The first line is the verdict. Whatever servers say, a terminal only prints it.
std::string text_of(const ClusterFacts& facts, const Findings& findings, bool has_colours);

Json json_of(const Findings& findings);
Json json_of(const ClusterFacts& facts);  // of the members, without their pages
std::string json_text(const ClusterFacts& facts, const Findings& findings);

}  // namespace lockstep
