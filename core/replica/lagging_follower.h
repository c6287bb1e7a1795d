// core/replica/lagging_follower.h: tracks a follower that catches up from a snapshot, and computes how fast the leader may write.
//
//   reading -> ending -> following -> caught up
//
// Reading: the leader sends the snapshot as fast as the link and the follower's disk allow. Ending: the follower has the whole snapshot and
// verifies it. Following: the follower opens its new store and receives the entries after the snapshot. Throughout, the leader retains
// those entries in its WAL, where the space for them is limited.
//
// The leader throttles writes so that the follower catches up before the retained WAL fills that space. The rate never drops below a floor
// of 1/2000 of the space per second. Writes are not throttled at all for a follower that makes no progress, or that would not catch up in
// time even at the floor.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/replica/rate_limiter.h"
#include "core/replica/snapshot.h"

namespace replica::inline lockstep_internal {

// The disk space for entries that the in-memory log has dropped and a follower still needs.
struct WalSpace {
  std::uint64_t used_bytes = 0;
  std::uint64_t bytes = 0;
  std::uint64_t entry_bytes = 0;  // the approximate size of one entry
};

// Estimates the recent rate of a growing counter.
class Speed {
 public:
  void begin(base::Instant now, std::uint64_t amount);
  void sample(base::Instant now, std::uint64_t amount);
  // The time that `amount` more will take. Returns nullopt if the rate is not known yet, or the counter has not grown for `timeout`.
  std::optional<base::Duration> time_for(std::uint64_t amount, base::Instant now, base::Duration timeout) const;

 private:
  struct Sample {
    base::Instant at;
    std::uint64_t amount = 0;
  };
  Sample older_;  // the rate is measured from this sample
  Sample newer_;  // becomes older_ next
  Sample moved_;  // the last sample that showed progress
};

class LaggingFollower {
 public:
  // The progress that the snapshot source reports. The source may outlive the LaggingFollower.
  struct Reading {
    SourceProgress progress;
    bool is_over = false;
  };

  // `applied` is the last entry of the snapshot.
  LaggingFollower(base::LogIndex applied, base::Instant now);
  const std::shared_ptr<Reading>& reading() const { return reading_; }

  // The follower has stored the whole snapshot durably.
  void on_arrived(base::Instant now);

  // Call once per tick. `matched` is the follower's match index, and `last` is the leader's last index.
  void sample(base::Instant now, base::LogIndex matched, base::LogIndex last);
  // Whether the follower has the entries that the leader had a second ago, and has had time to open its store.
  bool has_caught_up() const { return has_caught_up_; }

  // The leader must retain the entries after this index.
  base::LogIndex needs_behind() const { return matched_; }

  // The rate at which the log, which ends at `last`, may grow. Returns nullopt if writes are not throttled for this follower.
  std::optional<Rate> pace(base::Instant now, base::LogIndex last, const WalSpace& room) const;
  // The estimated time to catch up. Returns nullopt if it is unknown, or if the follower makes no progress.
  std::optional<base::Duration> time_left(base::Instant now, base::LogIndex last) const;

 private:
  enum class Phase : std::uint8_t { reading, ending, following };

  std::optional<base::Duration> time_to_read(base::Instant now) const;
  std::optional<std::uint64_t> entries_by_store(base::Instant now, base::LogIndex last) const;

  const base::LogIndex applied_;
  const std::shared_ptr<Reading> reading_ = std::make_shared<Reading>();
  const base::Instant began_;
  Phase phase_ = Phase::reading;
  base::Instant phase_began_;
  base::Duration reading_took_{};
  Speed read_;                                  // bytes
  std::optional<std::uint64_t> pinned_before_;  // what the store had pinned at the first sample()
  base::LogIndex pinned_from_;                  // the leader's last index at that time
  Speed followed_;                              // entries
  base::LogIndex matched_;
  base::LogIndex goal_;  // a recent last index of the leader
  base::Instant goal_at_;
  bool has_caught_up_ = false;
};

}  // namespace replica
