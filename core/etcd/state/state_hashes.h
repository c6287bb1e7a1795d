// core/etcd/state/state_hashes.h: what this member's state was at some of the log indices that it has applied.
//
// The same log leaves the same state on all members (sqlite::Backend::state()), but they are never at the same index at the same time. So
// each remembers its newest states, and of older ones those at indices that 64 divides, 4096 divides, and so on: the same ones everywhere.
// Members that are up to sixteen million entries apart have some of them in common.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>

#include "core/base/hash.h"
#include "core/base/ids.h"

namespace etcd {

class StateHashes {
 public:
  // After each entry. Requires: the index is above that of the note before, if there was one.
  void note(base::LogIndex applied, const base::Hash128& state);
  // The store is another one: what was noted says nothing of it.
  void forget() { *this = StateHashes(); }

  std::map<base::LogIndex, base::Hash128> all() const;

 private:
  static constexpr std::uint64_t kStride = 64;  // from one row to the next
  static constexpr std::size_t kRows = 4;
  struct Mark {
    base::LogIndex index;  // 0: none
    base::Hash128 state;
  };
  // Row 0 has the newest indices, row 1 the newest that kStride divides, and so on; each by what is left of its index.
  std::array<std::array<Mark, kStride>, kRows> rows_{};
};

}  // namespace etcd
