// sim/node/quota/quota_plan.h: the plan lines of operators that manage the storage quota.
//
//   room compact        compacts to the newest revision, and waits until the old rows are removed
//   room defragment     defragments each member in turn
//   room disarm         disarms each listed alarm
//   room make           runs those three in order, which is etcd's procedure for a NOSPACE alarm
//   room raise          activates a NOSPACE alarm manually
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

enum class QuotaVerb : std::uint8_t { compact, defragment, disarm, make, raise };

std::string to_text(QuotaVerb verb);
// Returns nullopt for a line of another kind, and Code::invalid for a malformed line of this kind.
base::Result<std::optional<QuotaVerb>> parse_quota_line(std::string_view text);

inline constexpr base::Duration kRoomBegins = std::chrono::seconds(2);

// Appends a client with these lines, ordered by time.
void add_client(std::vector<std::pair<base::Duration, std::string>> lines, Plan& plan);

// Whether this seed has a quota that the run can reach.
bool has_quota(io::sim::Decisions& decisions);
// Appends an operator, which acts for the last time at `last`.
void draw_quota_operator(io::sim::Decisions& decisions, base::Duration last, bool keeps_history, Plan& plan);

}  // namespace sim
