// core/etcd/tracing/request_steps.h: which way a request took through this member, and when.
//
//   a write      appended, write begun, synced, committed, applied, answered
//   a read       agreed, reading, answered
//
// Others may commit an entry before this member has it on its disk, and a write whose caller is not known here yet is `agreed` first.
// So the order is that of the times.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/replica/timeline.h"
#include "core/rpc/call_observer.h"

namespace etcd {

struct Waypoint {
  std::string_view name;
  base::Instant at;
};

std::vector<Waypoint> way_of(const rpc::EndedCall& call, const replica::Timeline& log);

// How long each part took: `appended 0s, write begun 12ms, synced 140.2ms, committed 0s, applied 0s, answered 0s`.
std::string way_text(const rpc::EndedCall& call, const replica::Timeline& log);

}  // namespace etcd
