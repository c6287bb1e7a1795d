#include "core/service/crash/running_note.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/base/assert.h"

namespace service::inline lockstep_internal {

namespace {

using NoteSlot = RunningNote::Slot;

bool is_same_place(const CrashRecord& one, const CrashRecord& other) {
  const auto place = [](const CrashRecord& at) { return std::tie(at.request_id, at.step, at.build, at.handler); };
  return place(one) == place(other);
}

// Moves the suspects to the front, the latest first, and returns their number. Half of the slots stay free.
std::size_t gather_suspects(std::span<NoteSlot> slots) {
  std::stable_partition(slots.begin(), slots.end(), [](const NoteSlot& slot) { return slot.is_running != 0; });
  const auto end = std::stable_partition(slots.begin(), slots.end(), [](const NoteSlot& slot) { return slot.deaths > 0; });
  const std::size_t count = std::min(static_cast<std::size_t>(end - slots.begin()), slots.size() / 2);
  for (NoteSlot& slot : slots.first(count)) slot.is_running = 0;
  for (NoteSlot& slot : slots.subspan(count)) slot = {};
  return count;
}

}  // namespace

RunningNote::RunningNote(Memory& memory) : memory_(memory) {
  const bool has_waited_for_disk = memory.series.is_running != 0;
  for (const Activity activity : {Activity::handler, Activity::storing, Activity::delivery}) {
    if (last_death_.empty() && !has_waited_for_disk) count_death(slots_of(activity));
    if (activity == Activity::handler) count_series();
    suspect_counts_[static_cast<std::size_t>(activity)] = gather_suspects(slots_of(activity));
  }
}

std::span<NoteSlot> RunningNote::slots_of(Activity activity) const {
  switch (activity) {
    case Activity::handler: break;
    case Activity::storing: return memory_.storing;
    case Activity::delivery: return memory_.deliveries;
  }
  return memory_.loop;
}

void RunningNote::count_series() {
  const Slot before = std::exchange(memory_.series, {});
  if (last_death_.size() != 1) return;

  const CrashRecord& place = last_death_.front().place;
  const bool continues = place.handler == before.place.handler && place.build == before.place.build;
  memory_.series = {place, continues ? std::min(before.deaths + 1, kDeathsToBlameSeveral) : 1};
}

void RunningNote::count_death(std::span<Slot> slots) {
  for (Slot& slot : slots) {
    const bool is_corrupted = slot.is_running > 1 || slot.deaths > kDeathsToBlameSeveral;
    if (is_corrupted || slot.place.is_of_entry()) slot = {};  // a death of release 0.6.0 in an entry has no place here
    if (slot.is_running == 0) continue;

    slot.deaths = std::min(slot.deaths + 1, kDeathsToBlameSeveral);
    last_death_.push_back(slot);
  }
}

std::vector<CrashRecord> RunningNote::records() const {
  std::vector<CrashRecord> records;
  // The leader starts suspects one at a time, so they run together only if one of them hangs.
  const auto suspect_count = std::count_if(last_death_.begin(), last_death_.end(), [](const Slot& slot) { return slot.deaths > 1; });
  const std::uint64_t deaths_to_blame = suspect_count > 1 ? kDeathsToBlameSeveral : kDeathsToBlame;
  for (const Slot& slot : last_death_) {
    if (slot.deaths < deaths_to_blame && memory_.series.deaths < kDeathsToBlameSeveral) continue;
    records.emplace_back(slot.place).never_completed_from = CrashRecord::kNoPromise;
  }
  return records;
}

RunningNote::Slot* RunningNote::enter(const CrashRecord& place, Activity activity) {
  ASSERT(!place.is_of_entry());
  const std::span<Slot> slots = slots_of(activity);
  const std::size_t suspects = suspect_counts_[static_cast<std::size_t>(activity)];
  for (std::size_t i = 0; i < slots.size(); ++i) {
    Slot& slot = slots[i];
    if (slot.is_running != 0 || (i < suspects && !is_same_place(slot.place, place))) continue;
    slot.place = place;
    slot.is_running = 1;
    return &slot;
  }
  ASSERT(activity == Activity::delivery);  // the loop has one place at a time
  return nullptr;
}

void RunningNote::leave(Slot& slot) {
  slot.deaths = 0;
  slot.is_running = 0;
}

bool RunningNote::is_suspect(const CrashRecord& delivery) const {
  return std::any_of(memory_.deliveries.begin(), memory_.deliveries.end(),
                     [&delivery](const Slot& slot) { return slot.deaths > 0 && is_same_place(slot.place, delivery); });
}

void RunningNote::acquit_unfinished() {
  for (Slot& slot : memory_.storing) leave(slot);
  for (Slot& slot : memory_.deliveries) leave(slot);
}

}  // namespace service
