#include "core/service/crash/applied_note.h"

namespace service::inline lockstep_internal {

std::uint64_t AppliedNote::checksum_of(const Slot& slot) {
  return base::hash64({reinterpret_cast<const char*>(&slot), sizeof slot - sizeof slot.checksum});
}

void AppliedNote::clear_torn_slots() {
  for (Slot& slot : slots_) {
    if (slot.checksum != checksum_of(slot)) slot = {};
  }
}

std::optional<AppliedState> AppliedNote::read() const {
  AppliedNote intact = *this;
  intact.clear_torn_slots();
  const Slot& slot = intact.slots_[intact.newer()];
  return slot.sequence > 0 ? std::optional(slot.state) : std::nullopt;
}

void AppliedNote::write(const AppliedState& state) {
  Slot slot{state, slots_[newer()].sequence + 1};
  slot.checksum = checksum_of(slot);
  slots_[1 - newer()] = slot;
}

}  // namespace service
