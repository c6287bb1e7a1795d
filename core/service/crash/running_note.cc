#include "core/service/crash/running_note.h"

#include <algorithm>
#include <tuple>

#include "core/base/assert.h"

namespace service::inline lockstep_internal {

namespace {

using NoteSlot = RunningNote::Slot;

// Blaming several deliveries disables their outbox, although most of them are only waiting. So that is a last resort.
constexpr std::uint64_t kDeathsToBlameSeveral = 10;

bool is_same_place(const CrashRecord& one, const CrashRecord& other) {
  const auto place = [](const CrashRecord& at) { return std::tie(at.entry, at.request_id, at.step, at.build, at.handler); };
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
  count_death(memory_.loop);
  // A delivery may wait for a long time, so a handler on the loop is the more likely cause.
  if (last_death_.empty()) count_death(memory_.deliveries);
  loop_suspects_ = gather_suspects(memory_.loop);
  delivery_suspects_ = gather_suspects(memory_.deliveries);
}

void RunningNote::count_death(std::span<Slot> slots) {
  for (Slot& slot : slots) {
    const bool is_corrupted = slot.is_running > 1 || slot.deaths > kDeathsToBlameSeveral;
    if (is_corrupted) slot = {};
    if (slot.is_running == 0) continue;

    slot.deaths = std::min(slot.deaths + 1, kDeathsToBlameSeveral);
    last_death_.push_back(slot);
  }
}

std::vector<CrashRecord> RunningNote::records() const {
  std::vector<CrashRecord> records;
  for (const Slot& slot : last_death_) {
    if (slot.deaths < kDeathsToBlame) continue;
    if (last_death_.size() > 1 && slot.deaths < kDeathsToBlameSeveral) continue;
    records.emplace_back(slot.place).never_completed_from = CrashRecord::kNoPromise;
  }
  return records;
}

RunningNote::Slot* RunningNote::enter(const CrashRecord& place, bool is_delivery) {
  ASSERT(!is_delivery || !place.is_of_entry());
  const std::span<Slot> slots = is_delivery ? std::span<Slot>(memory_.deliveries) : memory_.loop;
  const std::size_t suspects = is_delivery ? delivery_suspects_ : loop_suspects_;
  for (std::size_t i = 0; i < slots.size(); ++i) {
    Slot& slot = slots[i];
    if (slot.is_running != 0 || (i < suspects && !is_same_place(slot.place, place))) continue;
    slot.place = place;
    slot.is_running = 1;
    return &slot;
  }
  ASSERT(is_delivery);  // the loop runs one handler at a time
  return nullptr;
}

void RunningNote::leave(Slot& slot) {
  slot.deaths = 0;
  slot.is_running = 0;
}

void RunningNote::acquit_deliveries() {
  for (Slot& slot : memory_.deliveries) leave(slot);
}

}  // namespace service
