// core/node/state/state_hashes.h: remembers the hash of this member's state at some of the log indices that it has applied.
//
// The same log gives the same state on all members (sqlite::Backend::state()), but members are rarely at the same index at the same time.
// So each keeps its latest hashes, and older ones at multiples of 64, of 4096, and so on. Members that are up to sixteen million entries
// apart then have an index in common.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "core/base/hash.h"
#include "core/base/ids.h"
#include "core/node/tuning.h"

namespace node::inline lockstep_internal {

class StateHashes {
 public:
  // pin() knows the last `recent_max` entries.
  explicit StateHashes(std::size_t recent_max = Tuning().recent_state_hashes) : recent_max_(recent_max) {}

  // Call it after each entry. Requires: the index is higher than in the previous call.
  void note(base::LogIndex applied, const base::Hash128& state);
  // Call it when the store has been replaced.
  void forget() { *this = StateHashes(recent_max_); }
  // Adds this index to all(), if it is recent. It stays there until several higher ones have been pinned.
  void pin(base::LogIndex index);

  std::map<base::LogIndex, base::Hash128> all() const;

 private:
  static constexpr std::uint64_t kStride = 64;  // from one row to the next
  static constexpr std::size_t kRows = 4;
  static constexpr std::size_t kPinnedMax = 8;
  struct Mark {
    base::LogIndex index;  // 0: none
    base::Hash128 state;
  };
  // Row 0 has the latest indices, row 1 the latest multiples of kStride, and so on. Each row is a ring buffer.
  std::array<std::array<Mark, kStride>, kRows> rows_{};
  std::size_t recent_max_;
  std::vector<Mark> recent_;  // a ring buffer, which grows up to `recent_max_`
  std::size_t noted_count_ = 0;
  std::map<base::LogIndex, base::Hash128> pinned_;
};

}  // namespace node
