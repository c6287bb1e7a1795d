#include "storage/sqlite/job_policy.h"

#include <algorithm>
#include <array>

#include "core/base/assert.h"
#include "storage/sqlite/page.h"

namespace sqlite::inline lockstep_internal {

NextJob JobPolicy::next(const Chores& chores) const {
  if (chores.can_scrub) return NextJob::scrub;
  if (chores.can_clean && may_clean()) return NextJob::clean;
  if (load_.sealed_count > 0 && !facts_.withholds_batches) {
    // Under load another batch is always waiting, and the log would fill up. On a full disk, a batch may be what frees space.
    const bool frees_log = facts_.is_log_waiting() && facts_.has_unsynced_entries() && !facts_.lacks_space;
    return frees_log ? NextJob::checkpoint : next_for_batch();
  }
  if (facts_.checkpoint_due == CheckpointDue::no) return NextJob::none;
  const bool syncs_more = facts_.checkpoint_due == CheckpointDue::to_sync && facts_.has_unsynced_entries();
  return !facts_.waits_for_sources || syncs_more ? NextJob::checkpoint : NextJob::none;
}

NextJob JobPolicy::next_for_batch() const {
  ASSERT(load_.sealed_count > 0);
  if (must_checkpoint_first()) return NextJob::checkpoint;
  return facts_.must_restart_wal ? NextJob::restart_wal : NextJob::batch;
}

// A snapshot keeps the old volume. On a nearly full disk there is space for the copy of one volume only.
bool JobPolicy::may_clean() const { return !load_.has_sources && !must_checkpoint_first() && !needs_empty_volumes_deleted(); }

bool JobPolicy::must_checkpoint_first() const {
  // A checkpoint would not help while snapshots are read, so their budgets limit `-wal` instead.
  if (load_.has_sources) return false;
  const std::uint64_t threshold = is_tight() ? facts_.room.tight_wal_bytes() : options_.wal_bytes_max / 2;
  if (facts_.wal_bytes() + facts_.bulk_bytes < threshold) return false;
  // Nor would it help while the database file cannot grow: a batch may be what frees space.
  if (facts_.is_file_short_of_room) return false;
  // A long read transaction may keep checkpoints from finishing. Up to the limit, batches go on between them.
  return facts_.wal_copy != WalCopy::incomplete || facts_.wal_bytes() >= options_.wal_bytes_max;
}

// A job at full speed would take a processor for tens of milliseconds, and on all members at once, because their batches fill together.
// The more batches wait, the less it rests.
Pace JobPolicy::pace() const {
  constexpr std::array<std::int64_t, 4> kRestByWaitingBatches = {6, 6, 3, 1};
  const bool is_behind = load_.sealed_count >= kRestByWaitingBatches.size() || facts_.wal_bytes() > options_.wal_bytes_max;
  if (is_behind || load_.is_hurried || needs_space()) return {};
  // A log that waits has three eighths of its limit left.
  const std::int64_t delays_of_rest = facts_.is_log_waiting() ? 1 : 4;
  return {options_.job_slice, kRestByWaitingBatches[load_.sealed_count], delays_of_rest * options_.batch_delay};
}

std::uint64_t JobPolicy::batch_wal_bytes() const { return is_tight() ? facts_.room.tight_wal_bytes() : options_.wal_bytes_max; }

// The WAL's syncs wait for those of cleaning. So it takes small steps, unless it has to free space now.
std::uint64_t JobPolicy::cleaning_bytes_min() const {
  constexpr std::uint64_t kCleaningsPerVolume = 32;
  return options_.volume_bytes / (needs_space() ? 4 : kCleaningsPerVolume) + 1;
}

// The pages of a step are at least a third full, and all go through `-wal`.
std::uint64_t JobPolicy::repacking_bytes() const { return std::max<std::uint64_t>(facts_.room.tight_wal_bytes() / 8, 4 * kPageBytes); }

std::uint64_t JobPolicy::gap_bytes_max(bool is_urgent) const { return (facts_.sizes.used_pages() / (is_urgent ? 32 : 8) + 1) * kPageBytes; }

CheckpointPlan JobPolicy::plan_checkpoint(base::Instant now) const {
  // SQLite searches its list of free pages for each page that it returns. With more free pages than this, a step returns fewer.
  constexpr std::uint64_t kFreePagesPerVacuumStep = 100'000;
  const std::uint64_t free_pages = facts_.sizes.free_pages;
  // After an incomplete checkpoint, `-wal` would grow with each attempt to return pages. But a file that has no space to grow may need
  // none once it has lost its free pages.
  const bool may_vacuum = facts_.is_file_short_of_room || (facts_.wal_copy != WalCopy::incomplete && !must_checkpoint_first());
  const bool is_urgent = facts_.is_shrinking() || facts_.is_file_short_of_room;
  const bool has_many_free = free_pages > (is_urgent ? 0 : options_.vacuum_pages);

  CheckpointPlan plan;
  plan.awaits_reuse = !is_urgent && !facts_.refuses_data && !is_tight() && will_reuse_free_pages(now);
  plan.vacuums = has_many_free && may_vacuum && !plan.awaits_reuse && !load_.has_sources;
  if (plan.vacuums) plan.vacuum_pages = options_.vacuum_pages / (is_urgent ? 1 : free_pages / kFreePagesPerVacuumStep + 1);
  if (facts_.refuses_data) plan.wal_bytes_max = facts_.room.tight_wal_bytes();
  return plan;
}

// Returning a free page to the disk writes another one twice. That is wasted if new rows will soon fill it, as between periodic
// compactions.
bool JobPolicy::will_reuse_free_pages(base::Instant now) const {
  constexpr std::int64_t kDelaysAhead = 600;
  if (facts_.room.free_bytes() / 4 < facts_.sizes.free_pages * kPageBytes) return false;  // the WAL may need that space
  const base::Duration elapsed = std::max(now - facts_.checkpoint_began, base::Duration(1));
  const auto periods = static_cast<std::uint64_t>(options_.vacuum_delay * kDelaysAhead / elapsed);
  return facts_.written_bytes / kPageBytes * periods >= facts_.sizes.free_pages;
}

base::Duration JobPolicy::vacuum_delay() const {
  if (facts_.refuses_data) return options_.retry_delay;
  return facts_.last_checkpoint.awaits_reuse ? options_.checkpoint_delay : options_.vacuum_delay;
}

}  // namespace sqlite
