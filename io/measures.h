// io/measures.h: what a member counts and times, for whoever watches it over the years.
//
// Numbers alone: nothing that a member does depends on them. On the loop alone. Those with names of a tenant's, such as requests, have a
// number here, and the tenant knows which is which.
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

// What only grows.
enum class Count : std::uint8_t {
  log_bytes,         // written to the log
  failed_proposals,  // of which the client was told an error after they had been proposed
  leases_granted,
  leases_revoked,
  leases_renewed,
  leases_expired,       // revoked because this member found their time to be over
  late_heartbeats,      // of this leader, one for each member that had to wait for it
  failed_read_indexes,  // another leader came before the answer
  slow_read_indexes,    // asked again, or given up
  slow_applies,         // above what the operator calls slow
  watch_events,         // sent
  healthy_answers,      // of /health
  unhealthy_answers,
  promotions,  // of learners, decided by this member
};
inline constexpr std::size_t kCountCount = static_cast<std::size_t>(Count::promotions) + 1;

// What there is at the moment.
enum class Present : std::uint8_t {
  watch_streams,
  watchers,
  synced_watchers,   // of them, those that have been told everything
  untold_entries,    // of the log, of which some watcher is still to be told
  defragmentations,  // under way
  last_compaction,   // when it was over, in seconds since 1970; 0: none was
};
inline constexpr std::size_t kPresentCount = static_cast<std::size_t>(Present::last_compaction) + 1;

enum class Timed : std::uint8_t {
  log_write,         // a batch of the log, into its file
  log_sync,          // and until that is durable
  store_commit,      // a batch of the store
  store_checkpoint,  // what makes it durable
  store_defragment,  // as a client has asked for it
  store_backup,      // a snapshot for a client, from his question to the last byte
  hash,              // of the whole store
  hash_at_revision,  // of its keys
  range,             // of keys, without the wait until it may be read
  failed_range,
  index_compaction,  // the turn that forgets the history
  compaction_pause,  // a slice of what removes its rows
  compaction,        // all slices of one, with the pauses between them
  snapshot_arrival,  // of a leader's snapshot, from its first byte until it is durable
  snapshot_sync,     // the end of that, when all bytes are there
  watch_events,      // telling watchers, in one slice
  watch_event,       // the same for each event
  watch_control,     // an answer to who makes or ends a watcher
  watch_progress,    // telling the watchers of a stream how far they are, in one slice
  lease_ttl,         // no measurement: what was granted, a nanosecond for each second
  turn,              // of the loop
};
inline constexpr std::size_t kTimedCount = static_cast<std::size_t>(Timed::turn) + 1;

// Behind the first word or two anybody's.
enum class Tallied : std::uint8_t {
  client_requests,     // `unary` or `stream`, and the version that the client says
  health_checks,       // `livez` or `readyz`, the check, `success` or `error`
  health,              // the first two: whether the last one has succeeded
  refused_promotions,  // why
  stream_failures,     // `receive` or `send`, `watch` or `lease-keepalive`
};
inline constexpr std::size_t kTalliedCount = static_cast<std::size_t>(Tallied::stream_failures) + 1;

// Durations by a number of the tenant's, and whether it went well.
enum class TimedByKind : std::uint8_t { request, apply };
inline constexpr std::size_t kTimedByKindCount = 2;

// Snapshots on their way to another member, or from it, one at a time.
class Transfers {
 public:
  void begin(base::Instant now) { began_ = now; }
  // No effect when none is under way.
  void end(bool is_complete, base::Instant now);

  bool is_under_way() const { return began_.has_value(); }
  bool has_begun() const { return is_under_way() || failures_ + took_.count() > 0; }  // once
  std::uint64_t complete_count() const { return took_.count(); }
  std::uint64_t failure_count() const { return failures_; }
  const Histogram& took() const { return took_; }  // of the complete ones

 private:
  std::optional<base::Instant> began_;
  std::uint64_t failures_ = 0;
  Histogram took_{Histogram::Bounds{std::chrono::milliseconds(100), 10}};
};

// Between this member and another one.
struct PeerMeasures {
  std::uint64_t sent_bytes = 0;
  std::uint64_t received_bytes = 0;
  std::uint64_t send_failures = 0;     // times at which messages were lost on this side
  std::uint64_t receive_failures = 0;  // connections that ended since what came on them made no sense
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
  // Of an entry of the log, or a read: whether it was slow.
  void note_apply(base::Duration duration) {
    if (duration > slow_apply_) add(Count::slow_applies);
  }
  void set_slow_apply(base::Duration above) { slow_apply_ = above; }
  // Of any that was ever a member of the group. It stays where it is.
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
