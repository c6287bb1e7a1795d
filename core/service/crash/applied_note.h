// core/service/crash/applied_note.h: notes the last entry that a process has applied, so that another build can check its replay (state/build_check.h).
//
// The note lies in memory that a thread copies to a file (io/real/file_mirror.h). It has two slots, and each write replaces the older one. So if
// the process dies during a write, the other slot has the previous entry. A kill may leave the note of some milliseconds
// earlier, and a power loss any earlier note, or none.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/base/hash.h"
#include "core/base/ids.h"

namespace service::inline lockstep_internal {

// The path is relative to the data directory. Its number is the version of the format.
inline constexpr const char* kAppliedNotePath = "crashes/applied-1";

// A value of AppliedState::has_checked_indexes. Release 0.6.0 has written 1 after it had compared a sample.
inline constexpr std::uint64_t kAllRowsMatched = 2;

struct AppliedState {
  std::uint64_t build = 0;
  std::uint64_t has_checked_indexes = 0;  // kAllRowsMatched: that build's functions have matched the rows of this directory
  base::StoreGeneration generation = {};
  std::uint64_t lineage = 0;
  base::EntryId entry = {};
  base::Hash128 hash = {};
};

// All zeros are an empty note.
class AppliedNote {
 public:
  std::optional<AppliedState> read() const;
  void write(const AppliedState& state);
  // Call it before a process's first write().
  void clear_torn_slots();

 private:
  struct Slot {
    AppliedState state;
    std::uint64_t sequence = 0;  // 0: empty
    std::uint64_t checksum = 0;  // covers all bytes that precede it
  };
  static std::uint64_t checksum_of(const Slot& slot);
  std::size_t newer() const { return slots_[1].sequence > slots_[0].sequence ? 1 : 0; }

  std::array<Slot, 2> slots_{};
};
static_assert(sizeof(AppliedNote) == 160);  // it has no padding

}  // namespace service
