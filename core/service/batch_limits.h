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
};

}  // namespace service
