// core/service/crash/running_note.h: notes which handlers are running, for deaths that can write no crash record, such as an OOM kill.
//
// The note lies in memory that a thread copies to a file (io/real/file_mirror.h). A *place* is one request of a handler, or one piece
// of its work. Each slot of the note is in one of these states:
//
//   free -> running -> free                 The handler has returned.
//           running -> suspect              The process has died, and its successor has counted that.
//           suspect -> running              The same place runs again, and keeps its count until it returns.
//
// Invariant: a slot counts only deaths at one place, between which that place has never returned. So kills that have nothing to do with a
// handler do not add up. Clients can vary their requests, so the note also counts consecutive deaths in one handler.
//
// A death counts for no place while the loop waits for the disk in one of the store's reads.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/service/crash/record.h"

namespace service::inline lockstep_internal {

// The path is relative to the data directory. Its number is the version of the format.
inline constexpr const char* kRunningNotePath = "crashes/running-1";

// After this many deaths at one place, each counts as a crash there.
inline constexpr std::uint64_t kDeathsToBlame = 3;
// This limit replaces kDeathsToBlame if the deaths do not point to one request. Crashes in several requests disable their handler, so that
// is a last resort.
inline constexpr std::uint64_t kDeathsToBlameSeveral = 10;

class RunningNote {
 public:
  // A death counts only for the first of these that was going on, because the later ones mostly wait.
  enum class Activity : std::uint8_t {
    handler,  // on the loop
    storing,  // a handler has returned, and its large outcome is not applied yet
    delivery,
  };
  struct Slot {
    CrashRecord place;
    std::uint64_t deaths = 0;
    std::uint64_t is_running = 0;
  };
  // All zeros are an empty note.
  struct Memory {
    std::array<Slot, 8> loop;
    std::array<Slot, 4> storing;
    Slot series;  // the last of the consecutive deaths in one handler, and their number; it is running during a wait for the disk
    std::array<Slot, 243> deliveries;
  };

  // Counts the death of the previous process. `memory` outlives this.
  explicit RunningNote(Memory& memory);

  // The places at which that process has died.
  const std::vector<Slot>& last_death() const { return last_death_; }
  // Returns crash records for those places of last_death() that have killed too many processes. The caller writes them before the member
  // starts.
  std::vector<CrashRecord> records() const;

  // Calls for deliveries must not overlap each other, but may overlap those of the loop. Returns null if no slot is free.
  Slot* enter(const CrashRecord& place, Activity activity);
  static void leave(Slot& slot);
  // Any one thread may call it.
  void set_waiting_for_disk(bool is_waiting) { memory_.series.is_running = is_waiting ? 1 : 0; }
  // An earlier process has died during this delivery, which has not returned since.
  bool is_suspect(const CrashRecord& delivery) const;
  // The member stops for a known reason, so the deliveries and the storing that go on are not to blame.
  void acquit_unfinished();

 private:
  std::span<Slot> slots_of(Activity activity) const;
  void count_death(std::span<Slot> slots);
  void count_series();

  Memory& memory_;
  std::vector<Slot> last_death_;
  std::array<std::size_t, 3> suspect_counts_{};  // by activity; the slots after these have no deaths
};

static_assert(sizeof(RunningNote::Slot) == 64);  // so no slot spans two sectors

}  // namespace service
