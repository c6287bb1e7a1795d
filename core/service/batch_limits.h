// core/service/batch_limits.h: the limits by which one member batches a service's work. Applying an entry does not depend on them, so seeds
// draw them small.
#pragma once

#include <cstddef>
#include <cstdint>

namespace service::inline lockstep_internal {

struct Limits {
  // A stream with this much unread output gets no further message.
  std::size_t unread_bytes_max = 64U << 10U;
  // The reads that wait for the same rows are woken in groups of this size.
  std::size_t reads_woken_at_once = 64;
  // A cursor's slice has this many steps, which is about one quantum of the slice queue.
  std::uint64_t cursor_slice_steps = 256;
  // A slice of the deletion of dead rows, or of the preparation of a long read, has at most this many steps. Its budget usually ends it sooner.
  std::uint64_t erased_rows_per_step = 16'384;

  // A call whose handler has been abandoned so often reads the disk on the loop.
  std::uint64_t abandoned_runs_max = 64;

  // The long reads that run at once. Each has a thread.
  std::uint64_t long_reads_max = 4;
  // A job of a long cursor ends when its messages have this size.
  std::uint64_t long_batch_bytes = 256U << 10U;
  // A long read fails when writes have made it keep this much memory of old keys. A member derives it from its memory limit.
  std::uint64_t long_key_bytes_max = UINT64_MAX;

  // A read set with more ranges becomes *coarse*: it has one range for each table, which wakes its handler more often.
  std::uint64_t read_ranges_max = 1024;
  // A coarse set cuts its keys to this size. In another, a range counts once more for each time that its keys have twice this size.
  std::uint64_t wake_key_bytes_max = 128;
  // The sizes of larger rows are kept in memory.
  std::uint64_t small_row_bytes_max = 4U << 10U;

  // Overdue attempts leak their threads. With this many, an outbox waits for one of them to return.
  std::uint64_t overdue_attempts_max = 64;
  std::uint64_t overdue_attempts_per_request_max = 4;

  // The size of one entry with its outcome. It is twice that of the largest row, and half that of a message between members.
  std::uint64_t entry_bytes_max = 128U << 20U;
  // The memory for the changes of one entry. It is more than their size, and a member derives it from its memory limit.
  std::uint64_t entry_memory_bytes_max = UINT64_MAX / 4;
  // A tick whose changes have reached this size leaves its other timers to the next one.
  std::uint64_t tick_bytes_max = 1U << 20U;
  // A kill counts against the handler of a larger outcome until that is applied.
  std::uint64_t large_outcome_bytes = 8U << 20U;
  // A leader evaluates no further command while its pending rows need this much memory.
  std::uint64_t pending_bytes_max = 64U << 20U;

  // A slice of a comparison of this build's functions with the rows has at most this many steps. Its budget usually ends it sooner.
  std::uint64_t comparison_slice_steps = 4096;
};

}  // namespace service
