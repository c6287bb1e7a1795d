// core/replica/group_commit.h: decides how long the leader gathers proposals before it appends them together.
//
// Each batch costs every member a sync and several wake-ups, whatever its size. So the leader waits for as many proposals as it has had in
// flight at once since its last batch. A client that has been alone since then does not wait, and clients that wait for their responses
// soon share one batch.
//
// Invariant: no proposal waits beyond `interval_max` after the previous batch, or beyond three times the time in which that batch was committed.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/time.h"

namespace replica::inline lockstep_internal {

class GroupCommit {
 public:
  struct Options {
    base::Duration interval_max{};  // with zero, no proposal waits
    // A batch of this size is worth its sync, and waiting for more would keep the members from working in parallel.
    std::uint64_t full_entries = 0;
    std::uint64_t full_bytes = 0;
  };

  struct Load {
    std::uint64_t uncommitted_entries = 0;
    std::uint64_t queued_entries = 0;
    std::uint64_t queued_bytes = 0;
  };

  explicit GroupCommit(const Options& options) : options_(options) {}

  bool is_full(const Load& load) const { return load.queued_entries >= options_.full_entries || load.queued_bytes >= options_.full_bytes; }

  // The leader calls this whenever its load may have changed. Returns the time until which the queued proposals wait, or nullopt if the
  // leader appends them now.
  std::optional<base::Instant> hold_until(const Load& load, base::Instant now);

 private:
  const Options options_;
  std::uint64_t in_flight_peak_ = 0;  // since the last batch
  base::Instant appended_at_;         // when the last batch was appended
  base::Instant deadline_;            // when the next batch is due
};

}  // namespace replica
