// io/recording/slots.h: objects that stay where they are, and have small numbers which are used again.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

namespace io::recording {

// A `Slot` is made of its owner and its number. The same calls give the same numbers.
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
  // Null: there never was one. It may have been given back.
  Slot* find(std::uint64_t number) { return number < all_.size() ? all_[number].get() : nullptr; }

 private:
  std::vector<std::unique_ptr<Slot>> all_;
  std::vector<Slot*> free_;
};

}  // namespace io::recording
