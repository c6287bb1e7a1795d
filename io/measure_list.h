// io/measure_list.h: the measures that every member has (measures.h).
//
// Only files that name a measure include this list, so that a change to it does not recompile the whole tree.
#pragma once

#include <cstddef>
#include <cstdint>

#include "io/measures.h"

namespace io::inline lockstep_internal {

// Counters.
enum class Count : std::uint8_t {
  log_bytes,            // written to the WAL
  failed_proposals,     // proposals that returned an error to the client after they were proposed
  late_heartbeats,      // sent late by this leader, counted once per follower
  failed_read_indexes,  // the leader changed before the response
  slow_read_indexes,    // retried or abandoned
  slow_applies,         // above the configured threshold
  healthy_answers,      // successful responses of /health
  unhealthy_answers,
  promotions,  // the promotions of learners that this member has decided
};
inline constexpr std::size_t kCountCount = static_cast<std::size_t>(Count::promotions) + 1;

enum class Timed : std::uint8_t {
  log_write,         // writing a batch to the WAL
  log_sync,          // syncing that batch
  store_commit,      // a batch of the store
  store_checkpoint,  // making the store's commits durable
  store_backup,      // a snapshot for a client, from the request to the last byte
  snapshot_arrival,  // receiving a leader's snapshot, from its first byte until it is durable
  snapshot_sync,     // the final part of that, after the last byte
  turn,              // one turn of the loop
};
inline constexpr std::size_t kTimedCount = static_cast<std::size_t>(Timed::turn) + 1;

// Counters with labels. A client may choose the labels after the first one or two.
enum class Tallied : std::uint8_t {
  client_requests,     // `unary` or `stream`, and the version that the client reports
  health_checks,       // `livez` or `readyz`, the check, `success` or `error`
  health,              // the first two of those labels: whether the last check succeeded
  refused_promotions,  // the reason
};
inline constexpr std::size_t kTalliedCount = static_cast<std::size_t>(Tallied::refused_promotions) + 1;

// Durations by a kind that the service defines, and by success or failure.
enum class TimedByKind : std::uint8_t { request, apply };
inline constexpr std::size_t kTimedByKindCount = 2;

}  // namespace io
