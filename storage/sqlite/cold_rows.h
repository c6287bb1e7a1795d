// storage/sqlite/cold_rows.h: prefetches uncached rows on worker threads, so that the loop does not wait for the device.
//
// A thread discards the row that it reads. The read brings the pages into the kernel's cache, and the waiter then reads the row itself.
// There are several threads, because a device can serve several reads in parallel.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "core/base/intrusive_list.h"
#include "io/callback.h"
#include "io/workers.h"
#include "storage/sqlite/backend.h"
#include "storage/sqlite/shm.h"

namespace sqlite::inline lockstep_internal {

class ColdRows {
 public:
  // `on_idle` runs when the last job after end() has ended.
  ColdRows(io::Workers& workers, std::uint64_t threads_max, io::Callback on_idle);
  ~ColdRows();

  // Notifies `wait` on a later turn, once these rows of the bucket `key` are cached or a read has failed. The waiter's own read then reports
  // the error. Requires: the same store in each call, and end() was not called.
  void bring(Store& store, std::vector<std::uint64_t> ids, RowWait& wait);
  // Immediately notifies all waiters that have no thread yet.
  void end();
  // Whether any job is running.
  bool is_working() const { return working_count_ > 0; }

 private:
  class Reading;
  void start_waiting_reads(Store& store);

  io::Workers& workers_;
  const std::uint64_t threads_max_;
  const io::Callback on_idle_;
  base::IntrusiveList<RowWait> waiting_;  // for a thread
  unsigned working_count_ = 0;
  bool is_over_ = false;
  std::vector<std::unique_ptr<Reading>> readings_;  // one per thread, created on demand
};

}  // namespace sqlite
