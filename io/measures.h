// io/measures.h: the counters, gauges and histograms behind a member's metrics.
//
// A member's behaviour never depends on them. Use them only on the loop. Measures that a service defines, such as kinds of requests, are
// identified by numbers whose meaning only the service knows.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "io/histogram.h"
#include "io/label_counts.h"

namespace io {

// Counters.
enum class Count : std::uint8_t {
  log_bytes,         // written to the WAL
  failed_proposals,  // proposals that returned an error to the client after they were proposed
  leases_granted,
  leases_revoked,
  leases_renewed,
  leases_expired,       // revoked because this member found them expired
  late_heartbeats,      // sent late by this leader, counted once per follower
  failed_read_indexes,  // the leader changed before the response
  slow_read_indexes,    // retried or abandoned
  slow_applies,         // above the configured threshold
  watch_events,         // sent
  healthy_answers,      // of /health
  unhealthy_answers,
  promotions,  // of learners, decided by this member
};
inline constexpr std::size_t kCountCount = static_cast<std::size_t>(Count::promotions) + 1;

// Gauges.
enum class Present : std::uint8_t {
  watch_streams,
  watchers,
  synced_watchers,   // watchers that have received all events
  untold_entries,    // log entries that some watcher has yet to receive
  defragmentations,  // in progress
  last_compaction,   // when it ended, in Unix seconds; 0: never
};
inline constexpr std::size_t kPresentCount = static_cast<std::size_t>(Present::last_compaction) + 1;

enum class Timed : std::uint8_t {
  log_write,         // writing a batch to the WAL
  log_sync,          // syncing that batch
  store_commit,      // a batch of the store
  store_checkpoint,  // making the store's commits durable
  store_defragment,  // at a client's request
  store_backup,      // a snapshot for a client, from the request to the last byte
  hash,              // of the whole store
  hash_at_revision,  // of its keys
  range,             // a Range, excluding the wait before it may read
  failed_range,
  index_compaction,  // the turn that removes history from the index
  compaction_pause,  // one slice of removing compacted rows
  compaction,        // a whole compaction, including the pauses between slices
  snapshot_arrival,  // receiving a leader's snapshot, from its first byte until it is durable
  snapshot_sync,     // the final part of that, after the last byte
  watch_events,      // one slice of delivering events to watchers
  watch_event,       // the same, per event
  watch_control,     // responding to a request that creates or cancels a watcher
  watch_progress,    // one slice of progress notifications for a stream
  lease_ttl,         // not a measured time: the granted TTL, with one nanosecond for each second
  turn,              // of the loop
};
inline constexpr std::size_t kTimedCount = static_cast<std::size_t>(Timed::turn) + 1;

// Counters with labels. A client may choose the labels after the first one or two.
enum class Tallied : std::uint8_t {
  client_requests,     // `unary` or `stream`, and the version that the client reports
  health_checks,       // `livez` or `readyz`, the check, `success` or `error`
  health,              // the first two of those labels: whether the last check succeeded
  refused_promotions,  // the reason
  stream_failures,     // `receive` or `send`, `watch` or `lease-keepalive`
};
inline constexpr std::size_t kTalliedCount = static_cast<std::size_t>(Tallied::stream_failures) + 1;

// Durations by a kind that the service defines, and by success or failure.
enum class TimedByKind : std::uint8_t { request, apply };
inline constexpr std::size_t kTimedByKindCount = 2;

// Snapshot transfers to or from one peer. One runs at a time.
class Transfers {
 public:
  void begin(base::Instant now) { began_ = now; }
  // Has no effect if no transfer is in progress.
  void end(bool is_complete, base::Instant now);

  bool is_under_way() const { return began_.has_value(); }
  bool has_begun() const { return is_under_way() || failures_ + took_.count() > 0; }  // at least once
  std::uint64_t complete_count() const { return took_.count(); }
  std::uint64_t failure_count() const { return failures_; }
  const Histogram& took() const { return took_; }  // completed transfers only

 private:
  std::optional<base::Instant> began_;
  std::uint64_t failures_ = 0;
  Histogram took_{Histogram::Bounds{std::chrono::milliseconds(100), 10}};
};

// The measures for one peer.
struct PeerMeasures {
  std::uint64_t sent_bytes = 0;
  std::uint64_t received_bytes = 0;
  std::uint64_t send_failures = 0;     // how often this side dropped messages
  std::uint64_t receive_failures = 0;  // connections closed because of invalid input
  std::uint64_t disconnects = 0;
  Histogram round_trip{Histogram::Bounds{std::chrono::microseconds(100), 16}};
  Transfers sent_snapshots;
  Transfers received_snapshots;
};

class Measures {
 public:
  using ByKind = std::map<std::pair<std::uint8_t, bool>, Histogram>;

  Measures();

  void add(Count what, std::uint64_t count = 1) { counts_[static_cast<std::size_t>(what)] += count; }
  void add(Timed what, base::Duration duration) { times_[static_cast<std::size_t>(what)].add(duration); }
  void add(Tallied what, const LabelCounts::Words& words) { tallies_[static_cast<std::size_t>(what)].add(words); }
  void set(Tallied what, const LabelCounts::Words& words, std::uint64_t value) {
    tallies_[static_cast<std::size_t>(what)].set(words, value);
  }
  void add(TimedByKind what, std::uint8_t kind, bool is_good, base::Duration duration);
  void come(Present what) { ++present_[static_cast<std::size_t>(what)]; }
  void go(Present what) { --present_[static_cast<std::size_t>(what)]; }
  void set(Present what, std::int64_t value) { present_[static_cast<std::size_t>(what)] = value; }
  // Counts a slow apply if a log entry or a read took too long.
  void note_apply(base::Duration duration) {
    if (duration > slow_apply_) add(Count::slow_applies);
  }
  void set_slow_apply(base::Duration above) { slow_apply_ = above; }
  // Also kept for former members. The reference stays valid.
  PeerMeasures& peer(base::MemberId member) { return peers_[member]; }

  std::uint64_t of(Count what) const { return counts_[static_cast<std::size_t>(what)]; }
  const Histogram& of(Timed what) const { return times_[static_cast<std::size_t>(what)]; }
  const LabelCounts& of(Tallied what) const { return tallies_[static_cast<std::size_t>(what)]; }
  const ByKind& of(TimedByKind what) const { return by_kind_[static_cast<std::size_t>(what)]; }
  std::int64_t of(Present what) const { return present_[static_cast<std::size_t>(what)]; }
  const std::map<base::MemberId, PeerMeasures>& peers() const { return peers_; }

 private:
  std::array<std::uint64_t, kCountCount> counts_{};
  std::array<Histogram, kTimedCount> times_;
  std::array<LabelCounts, kTalliedCount> tallies_;
  std::array<ByKind, kTimedByKindCount> by_kind_;
  std::array<std::int64_t, kPresentCount> present_{};
  std::map<base::MemberId, PeerMeasures> peers_;
  base::Duration slow_apply_ = std::chrono::milliseconds(100);
};

}  // namespace io
