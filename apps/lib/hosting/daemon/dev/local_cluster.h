// apps/lib/hosting/daemon/dev/local_cluster.h: runs the members of a local cluster until this process gets a signal to stop.
#pragma once

#include <functional>
#include <list>

#include "apps/lib/hosting/daemon/dev/child_member.h"

namespace hosting::inline lockstep_internal {

// Starts the members, and restarts those that die. It calls `try_founding` until that returns true, and `on_ready` once, when all serve.
// It fails if one refuses its first start.
base::Status supervise(std::list<ChildMember>& members, const std::function<bool()>& try_founding, const std::function<void()>& on_ready);

}  // namespace hosting
