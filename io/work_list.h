// io/work_list.h: the kinds of work that a turn's budget counts, and their prices (budget.h).
//
// Only files that name a kind include this list, so that a change to it does not recompile the whole tree.
#pragma once

#include <cstddef>
#include <cstdint>

#include "io/budget.h"

namespace io::inline lockstep_internal {

enum class Work : std::uint8_t {
  key_seen,      // a key visited in the key index
  row_read,      // a row read from the store or its write buffer
  row_added,     // a row added to the open entry and the index
  row_kept,      // a row moved to the write buffer when its entry ends, and reported to the store's listeners
  operation,     // one operation of a request, excluding its reads and writes
  kilobyte,      // copied, encoded or decoded
  row_copied,    // a row copied into a response
  call_begun,    // a client's call: reading its headers and request, and dispatching it
  piece_parsed,  // a kilobyte, or one large part, of a request with very many parts
  page_fetched,  // a page that was not in memory, read from the device while the loop waits
  slice,         // the start of a slice of any task, including the response after the last slice
};
inline constexpr std::size_t kWorkCount = static_cast<std::size_t>(Work::slice) + 1;  // the last one
static_assert(kWorkCount <= kWorkSlots);

// Returns the cost of one unit of work, in nanoseconds on a 2 GHz core.
constexpr std::int64_t price_of(Work kind) {
  switch (kind) {
    case Work::key_seen: return 80;
    case Work::row_read: return 5'000;
    case Work::row_added: return 2'000;
    case Work::row_kept: return 2'000;
    case Work::operation: return 1'000;
    case Work::kilobyte: return 200;
    case Work::row_copied: return 500;
    case Work::call_begun: return 4'000;
    case Work::piece_parsed: return 12'000;
    case Work::page_fetched: return 500'000;
    case Work::slice: return 5'000;
  }
  return 0;
}

inline void Budget::pay(Work kind, std::uint64_t count) {
  counts_[static_cast<std::size_t>(kind)] += count;
  if (kind != Work::kilobyte) steps_ += count;
  spent_ += base::Duration(static_cast<std::int64_t>(count) * price_of(kind));
}

}  // namespace io
