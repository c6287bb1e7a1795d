// core/etcd/measures.h: the counters, gauges and histograms that only etcd has (io/measures.h).
#pragma once

#include <chrono>

#include "io/measures.h"

namespace etcd::measure::inline lockstep_internal {

// Counters.
inline constexpr io::OwnCount kLeasesGranted{0};
inline constexpr io::OwnCount kLeasesRevoked{1};
inline constexpr io::OwnCount kLeasesRenewed{2};
inline constexpr io::OwnCount kLeasesExpired{3};  // revoked because this member found them expired
inline constexpr io::OwnCount kWatchEvents{4};    // sent

// Gauges.
inline constexpr io::OwnGauge kWatchStreams{0};
inline constexpr io::OwnGauge kWatchers{1};
inline constexpr io::OwnGauge kSyncedWatchers{2};    // watchers that have received all events
inline constexpr io::OwnGauge kUntoldEntries{3};     // log entries that some watcher has yet to receive
inline constexpr io::OwnGauge kDefragmentations{4};  // in progress
inline constexpr io::OwnGauge kLastCompaction{5};    // when it ended, in Unix seconds; 0: never

// Counters with labels.
inline constexpr io::OwnTally kStreamFailures{0};  // `receive` or `send`, `watch` or `lease-keepalive`

// Durations, with etcd's buckets where it has the same metric (behaviour reference §12).
inline constexpr io::OwnTimed kStoreDefragment{0, {std::chrono::milliseconds(100), 13}};  // at a client's request
inline constexpr io::OwnTimed kHash{1, {std::chrono::milliseconds(10), 15}};              // hashing the whole store
inline constexpr io::OwnTimed kHashAtRevision{2, {std::chrono::milliseconds(10), 15}};    // hashing its keys
inline constexpr io::OwnTimed kRange{3, {std::chrono::microseconds(100), 20}};            // a Range, excluding the wait before it may read
inline constexpr io::OwnTimed kFailedRange{4, {std::chrono::microseconds(100), 20}};
inline constexpr io::OwnTimed kIndexCompaction{5, {std::chrono::microseconds(500), 14}};  // the turn that removes history from the index
inline constexpr io::OwnTimed kCompactionPause{6, {std::chrono::milliseconds(1), 13}};    // one slice of removing compacted rows
// A whole compaction, including the pauses between slices.
inline constexpr io::OwnTimed kCompaction{7, {std::chrono::milliseconds(100), 14}};
inline constexpr io::OwnTimed kWatchSlice{8, {std::chrono::milliseconds(1), 14}};          // one slice of delivering events to watchers
inline constexpr io::OwnTimed kWatchSlicePerEvent{9, {std::chrono::milliseconds(1), 14}};  // the same, per event
// Responding to a request that creates or cancels a watcher.
inline constexpr io::OwnTimed kWatchControl{10, {std::chrono::milliseconds(1), 14}};
inline constexpr io::OwnTimed kWatchProgress{11, {std::chrono::milliseconds(1), 14}};  // one slice of progress notifications for a stream
// This histogram holds the granted TTLs instead of measured times, with one nanosecond for each second.
inline constexpr io::OwnTimed kLeaseTtl{12, {std::chrono::nanoseconds(1), 24}};

}  // namespace etcd::measure
