// core/service/batch_limits.h: the limits by which one member batches a service's work. They change no entry's effect, so seeds draw them small.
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
  // One entry erases this many rows of a dropped table.
  std::uint64_t erased_rows_per_step = 256;

  // A read set with more ranges has one for each table instead, which wakes its handler more often.
  std::uint64_t read_ranges_max = 64;
  // For waking, a longer key is equal to its prefix of this size.
  std::uint64_t wake_key_bytes_max = 128;
  // The sizes of larger rows are kept in memory.
  std::uint64_t small_row_bytes_max = 4U << 10U;

  // Overdue attempts leak their threads. With this many, an outbox waits for one of them to return.
  std::uint64_t overdue_attempts_max = 64;
  std::uint64_t overdue_attempts_per_request_max = 4;

  // A member reports this many of its unconfirmed errors to its peers, the oldest first.
  std::uint64_t reported_errors = 64;
  // A slice of a comparison of this build's functions with the rows has at most this many steps. Its budget usually ends it sooner.
  std::uint64_t comparison_slice_steps = 4096;
  // The changes whose hashes a member remembers: 8 MiB, which is more than a busy cluster makes between two comparisons.
  std::uint64_t remembered_changes = 1U << 19U;
  // It sends about this many of them in one response.
  std::uint64_t excerpt_changes = 4096;
};

}  // namespace service
