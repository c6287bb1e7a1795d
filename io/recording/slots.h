// io/recording/slots.h: a pool of objects with stable addresses and small, reusable numbers.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

namespace io::recording::inline lockstep_internal {

// A `Slot` is constructed from its owner and its number. The same sequence of calls yields the same numbers.
template <typename Slot>
class Slots {
 public:
  template <typename Owner>
  Slot& take(Owner& owner) {
    if (free_.empty()) return *all_.emplace_back(std::make_unique<Slot>(owner, all_.size()));
    Slot& slot = *free_.back();
    free_.pop_back();
    return slot;
  }
  void give_back(Slot& slot) { free_.push_back(&slot); }
  // Returns null if the number was never used. The slot may currently be free.
  Slot* find(std::uint64_t number) { return number < all_.size() ? all_[number].get() : nullptr; }
  // Includes the free slots.
  const std::vector<std::unique_ptr<Slot>>& all() const { return all_; }

 private:
  std::vector<std::unique_ptr<Slot>> all_;
  std::vector<Slot*> free_;
};

}  // namespace io::recording
