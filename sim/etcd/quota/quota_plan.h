// sim/etcd/quota/quota_plan.h: what operators of a run do about its room, as lines of a trace.
//
//   room compact        to the newest revision, and waits until the rest is gone
//   room defragment     each member, one after the other
//   room disarm         each alarm that is listed
//   room make           the three, in this order: etcd's way out of the alarm NOSPACE
//   room raise          activates that alarm by hand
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
// nullopt: the line is something else. invalid: it looks like one, and is none.
base::Result<std::optional<QuotaVerb>> parse_room_line(std::string_view text);

// Some plans have members that compact by themselves.
void draw_own_compactions(io::sim::Decisions& decisions, Plan& plan);

// Likewise. And some have a quota that is met: a client who fills the store, and an operator who makes room,
// after those that there are. `last`: when they act for the last time. Nothing that was drawn before is drawn otherwise. Requires: all else of the
// plan is there, and clients ask in the calm until they are answered, since they may be refused until there is room.
void draw_room(io::sim::Decisions& decisions, base::Duration last, Plan& plan);

}  // namespace sim::etcd
