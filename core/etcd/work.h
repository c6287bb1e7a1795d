// core/etcd/work.h: etcd's kinds of work and their prices, for the budget of a turn (io/budget.h).
#pragma once

#include "io/budget.h"

namespace etcd::work::inline lockstep_internal {

// A lease examined, queued or listed.
inline constexpr io::OwnWork kLeaseSeen{0, "lease_seen", 2'500};
// A watcher added to or removed from an index.
inline constexpr io::OwnWork kWatcherMoved{1, "watcher_moved", 10'000};
// A watcher examined, or moved to another state.
inline constexpr io::OwnWork kWatcherSeen{2, "watcher_seen", 300};
// A watcher given the events of one or more revisions.
inline constexpr io::OwnWork kWatcherTold{3, "watcher_told", 1'000};
// An idle stream given output: one write on its connection, including the kernel's work.
inline constexpr io::OwnWork kStreamWoken{4, "stream_woken", 40'000};
// A client's auth token checked.
inline constexpr io::OwnWork kTokenChecked{5, "token_checked", 200'000};

}  // namespace etcd::work
