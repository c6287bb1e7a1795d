// sim/etcd/quota/quota_plan.h: the plan lines of operators that manage the storage quota.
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

#include "core/base/result.h"
#include "core/base/time.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::etcd {

enum class QuotaVerb : std::uint8_t { compact, defragment, disarm, make, raise };

std::string to_text(QuotaVerb verb);
// Returns nullopt for a line of another kind, and Code::invalid for a malformed line of this kind.
base::Result<std::optional<QuotaVerb>> parse_quota_line(std::string_view text);

// Enables auto-compaction in some plans.
void draw_own_compactions(io::sim::Decisions& decisions, Plan& plan);

// Enables auto-compaction in some plans. Gives some plans a small quota, and appends a client that fills the store and an operator that
// frees space. Both act for the last time at `last`. Earlier draws do not change. Requires: the rest of the plan is complete, and clients
// retry in the recovery phase, because their writes may be rejected until space is freed.
void draw_quota_clients(io::sim::Decisions& decisions, base::Duration last, Plan& plan);

}  // namespace sim::etcd
