// core/node/tracing/request_steps.h: the steps that a request went through in this member, and their times.
//
//   a write      appended, write begun, synced, committed, applied, answered
//   a read       agreed, reading, answered
//
// The steps are sorted by time, because their order varies. Other members may commit an entry before this member has synced it, and a write
// whose token is not known here yet starts with `agreed`, the read index.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/replica/timeline.h"
#include "core/rpc/call_observer.h"

namespace node::inline lockstep_internal {

struct RequestStep {
  std::string_view name;
  base::Instant at;
};

std::vector<RequestStep> steps_of(const rpc::EndedCall& call, const replica::Timeline& log);

// How long each part took: `appended 0s, write begun 12ms, synced 140.2ms, committed 0s, applied 0s, answered 0s`.
std::string steps_text(const rpc::EndedCall& call, const replica::Timeline& log);

// Returns a text such as `2006-01-02T15:04:05.000000Z`.
std::string wall_time_text(base::WallTime time);

}  // namespace node
