// core/replica/lagging_follower.h: a member that this leader brings up to date, and how fast writers may go on meanwhile.
//
//   reading -> ending -> following -> caught up
//
// Reading: the snapshot's source is read at the pace of the link and of the other side's disk. Ending: the other side has all of it, and checks
// it. Following: it opens its new store, and takes the log behind the snapshot. All the while this leader has to keep what comes behind the
// snapshot, on the disk, where there is room for so much.
//
// The rule: what is left to do for the member and what is left of the room end together. Writers who are faster than that are slowed. They are
// never slowed below a floor, a two-thousandth of the room in a second; and not at all for a member that would not be through before it is
// full even at the floor, or that gets nowhere.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/replica/rate_limiter.h"
#include "core/replica/snapshot.h"

namespace replica {

// On the disk, for what the log has dropped and some member needs.
struct WalSpace {
  std::uint64_t used_bytes = 0;
  std::uint64_t bytes = 0;
  std::uint64_t entry_bytes = 0;  // of one, about
};

// How fast something has come forward lately.
class Speed {
 public:
  void begin(base::Instant now, std::uint64_t amount);
  void look(base::Instant now, std::uint64_t amount);
  // How long it takes for so much more. None: not known yet, or it has not moved for `patience`.
  std::optional<base::Duration> time_for(std::uint64_t amount, base::Instant now, base::Duration patience) const;

 private:
  struct Sample {
    base::Instant at;
    std::uint64_t amount = 0;
  };
  Sample older_;  // what counts is the way from here
  Sample newer_;  // the next one
  Sample moved_;  // the last one that said more than the one before
};

class LaggingFollower {
 public:
  // What the source tells of itself, which may outlive the recipient.
  struct Reading {
    SourceProgress progress;
    bool is_over = false;
  };

  // Of a snapshot whose last entry is `applied`.
  LaggingFollower(base::LogIndex applied, base::Instant now);
  const std::shared_ptr<Reading>& reading() const { return reading_; }

  // The other side has all of the snapshot, durably.
  void on_arrived(base::Instant now);

  // Once a tick. `matched`: as far as the member is known to have the log, whose last entry is `last`.
  void look(base::Instant now, base::LogIndex matched, base::LogIndex last);
  // Its log has what this one had a second ago, and its store has had the time to open.
  bool has_caught_up() const { return has_caught_up_; }

  // The log has to be kept behind this.
  base::LogIndex needs_behind() const { return matched_; }

  // How fast the log, which ends at `last`, may grow. None: nobody waits for this member.
  std::optional<Rate> pace(base::Instant now, base::LogIndex last, const WalSpace& room) const;
  // Until it has caught up; none if that is not known, or if it gets nowhere.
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
  std::optional<std::uint64_t> pinned_before_;  // by the store, at the first look,
  base::LogIndex pinned_from_;                  // when the log ended here
  Speed followed_;                              // entries
  base::LogIndex matched_;
  base::LogIndex goal_;  // the end of the log a while ago
  base::Instant goal_at_;
  bool has_caught_up_ = false;
};

}  // namespace replica
