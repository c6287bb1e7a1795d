// apps/lockstep/doctor/report.h: formats the findings as text or JSON.
#pragma once

#include <string>
#include <string_view>

#include "apps/lockstep/bench/json.h"
#include "apps/lockstep/doctor/facts.h"
#include "apps/lockstep/doctor/finding.h"

namespace lockstep {

// Escapes control characters, with which a name could move the cursor or hide a line.
std::string printable(std::string_view text);

// Whether all findings are only advice.
bool is_healthy(const Findings& findings);

// The first line is the verdict. Control characters in text from servers are escaped.
std::string text_of(const ClusterFacts& facts, const Findings& findings, bool has_colours);

Json json_of(const Findings& findings);
Json json_of(const ClusterFacts& facts);  // the members, without their metrics
std::string json_text(const ClusterFacts& facts, const Findings& findings);

}  // namespace lockstep
