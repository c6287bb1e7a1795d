// core/service/crash/running_note.h: notes which handlers are running, for deaths that can write no crash record, such as an OOM kill.
//
// The note lies in memory that survives the process (io/real/mapped_file.h). A *place* is one step of one entry, or one request of a
// handler outside the log. Each slot of the note is in one of these states:
//
//   free -> running -> free                 The handler has returned.
//           running -> suspect              The process has died, and its successor has counted that.
//           suspect -> running              The same place runs again, and keeps its count until it returns.
//
// Invariant: a slot counts only deaths at one place, between which that place has never returned. So kills that have nothing to do with a
// handler do not add up.
//
// A kill does not prove that the handler has caused it, and a power loss can bring back an old note. So the records that come from a note
// promise nothing about the past, and only an operator can skip their entries.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/service/crash/record.h"

namespace service::inline lockstep_internal {

// Within the data directory. The number is the format.
inline constexpr const char* kRunningNotePath = "crashes/running-1";

// After this many deaths at one place, each counts as a crash there.
inline constexpr std::uint64_t kDeathsToBlame = 3;

class RunningNote {
 public:
  struct Slot {
    CrashRecord place;
    std::uint64_t deaths = 0;
    std::uint64_t is_running = 0;
  };
  // All zeros are an empty note.
  struct Memory {
    std::array<Slot, 8> loop;
    std::array<Slot, 248> deliveries;
  };

  // Counts the death of the previous process. `memory` outlives this.
  explicit RunningNote(Memory& memory);

  // The places at which that process has died.
  const std::vector<Slot>& last_death() const { return last_death_; }
  // Those of them that have killed too many processes. The caller writes them before the member starts.
  std::vector<CrashRecord> records() const;

  // Calls for deliveries must not overlap each other, but may overlap those of the loop. Returns null if no slot is free.
  Slot* enter(const CrashRecord& place, bool is_delivery);
  static void leave(Slot& slot);
  // The process is about to end for a known reason, so the deliveries that still run are not to blame.
  void acquit_deliveries();

 private:
  void count_death(std::span<Slot> slots);

  Memory& memory_;
  std::vector<Slot> last_death_;
  std::size_t loop_suspects_ = 0;  // the slots after these have no deaths
  std::size_t delivery_suspects_ = 0;
};

static_assert(sizeof(RunningNote::Slot) == 64);  // so no slot spans two sectors

}  // namespace service
