// core/service/state/header.h: the one row of a service's store that belongs to no table: its name, its version and the cluster's clock.
//
// The clock adds up the time between consecutive entries of one leader, by that leader's monotonic clock. It skips the time between the
// last entry of one leader and the first of the next, which no clock has measured. So it never goes back, and never gains on real time by
// more than one clock's drift, whatever the wall clocks do.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "lockstep/context.h"
#include "storage/sqlite/backend.h"

namespace service::inline lockstep_internal {

struct Header {
  static constexpr sqlite::Bucket kBucket = sqlite::Bucket::compaction;  // lockstepd rejects this row, and with it the store
  static constexpr std::uint64_t kRow = 0;

  std::string name;           // the service's name; empty until the cluster has set its version
  std::uint64_t version = 0;  // that all members run
  std::uint64_t next_row = 1;
  std::uint64_t write_count = 0;  // lockstep::Write::index; the log index would repeat after a restore
  std::uint64_t changes = 0;      // a hash of all changes, which puts erased rows into the state hash
  lockstep::Time now;
  std::optional<base::Instant> last_stamp;  // the stamp of the current leader's newest entry

  bool is_held = false;  // a restore has held the timers, tasks and outboxes, and no operator has released them yet

  // From feature level 20 on:
  std::uint32_t level = 0;                // the cluster's feature level, at which a restore begins; 0 before
  lockstep::Time keys_erased_until = {};  // the latest expiry of an idempotency key that has been erased
  // The tables that have tasks which a hook has started, directly or through other tasks. nullopt: that is unknown, because the version has
  // last risen below feature level 21.
  std::optional<std::set<std::string>> begun_tasks = {};
  bool holds_only_outboxes = false;  // it is held, but an operator has released the timers and tasks
  // Below feature level 20:
  bool has_kept_work = false;  // a timer is parked, or the list of failed work is not empty

  void advance(base::Instant stamp);
  // The *decisions* are the fields that an evaluation may change in any way: the name, the version, the hold, the erased keys and the tasks.
  bool has_decisions_of(const Header& other) const;
  void take_decisions(const Header& other);
  // The history resumes from this state, which another one may have continued. So it holds all work, and moves `write_count` beyond the
  // values that the other can have reached. No cluster writes once per microsecond, so the wall clock is such a value.
  void resume(std::uint64_t wall_microseconds);
};

std::string encode(const Header& header);
// Returns nullopt if the row is not a header in a format that this version reads.
std::optional<Header> decode_header(std::string_view row);

}  // namespace service
