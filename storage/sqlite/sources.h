// storage/sqlite/sources.h: the snapshots that are being read of an open store, and how much of `-wal` they may pin.
//
// A source has a budget: so large may `-wal` be while it is open. Where it ends the source gets twice as much, if it has been read so far that
// it will be over before the maximum. If not, it is cut off, and the next one gets twice as much, until one has been read to its end. On the loop.
// One that is read in a job lets go of `-wal` when that job ends.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "core/base/ids.h"
#include "core/base/intrusive_list.h"
#include "core/base/result.h"
#include "io/callback.h"
#include "io/workers.h"
#include "storage/sqlite/backend.h"
#include "storage/sqlite/shm.h"

namespace sqlite::inline lockstep_internal {

class Sources {
 public:
  // `on_source_gone` runs when checkpoints can get further than before.
  Sources(const BackendOptions& options, io::Callback on_source_gone);
  ~Sources();  // Requires: is_empty().

  // `store_bytes`: of the pages in use, from which follows about how much there is to read.
  base::Result<std::unique_ptr<Snapshot>> take(Store& store, bool allows_volumes, std::uint64_t store_bytes, std::uint64_t wal_bytes);
  // The same for jobs on `queue`, which outlives their work. All rows are to be read `times`. With 0 nothing shows the
  // progress, so the source gets the maximum at once.
  base::Result<std::unique_ptr<RowSnapshot>> take_rows(Store& store, io::WorkQueue& queue, unsigned times, std::uint64_t store_bytes,
                                                       std::uint64_t wal_bytes);
  bool is_empty() const { return open_.is_empty() && ending_count_ == 0; }
  // That hold a state of the store.
  std::size_t count();
  // Jobs are under way.
  bool is_working() const { return work_count_ > 0; }
  // Those that have used up their budget by now; true if there were any. Does not run the callback. With `needs_cleaning`, the
  // store is short of space that it cannot reclaim beside a source, so those that show no progress go too.
  bool cut_off(std::uint64_t wal_bytes, bool needs_cleaning);
  // Those that stand in the way of others; the next ones get no more for that. Likewise.
  void cut_off_all();
  // The store closes: nobody begins another job.
  void end_work();

 private:
  class Pin;
  class Source;
  class RowSource;
  void on_read_to_end();
  std::uint64_t budget_of_new_source();

  const BackendOptions& options_;
  const io::Callback on_source_gone_;
  std::uint64_t next_budget_;
  std::uint64_t wal_bytes_ = 0;  // as of the last look
  base::IntrusiveList<Pin> open_;  // those that pin `-wal`, but for
  unsigned ending_count_ = 0;      // those that were cut off within a job
  unsigned work_count_ = 0;        // jobs under way
};

}  // namespace sqlite
