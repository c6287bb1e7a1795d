// io/deferred_free.h: frees large containers over several turns.
//
// Destroying a map of a million elements, or an unread response of a gigabyte, takes longer than one turn may last.
#pragma once

#include <deque>
#include <memory>
#include <utility>

#include "io/loop.h"
#include "io/slice.h"

namespace io::inline lockstep_internal {

class DeferredFree final {
 public:
  explicit DeferredFree(Loop& loop) : loop_(loop) {}
  DeferredFree(const DeferredFree&) = delete;
  DeferredFree& operator=(const DeferredFree&) = delete;

  // Takes over `container`, and calls `step` on later turns until it is empty. Each step erases a few elements and pays for them.
  template <typename Container>
  void take(Container container, void (*step)(Container&, Budget&)) {
    if (container.empty()) return;
    if (pending_.empty()) loop_.on_next_turn(hook_);
    pending_.push_back(std::make_unique<PendingContainer<Container>>(std::move(container), step));
  }

 private:
  class Pending {
   public:
    virtual ~Pending() = default;
    virtual bool free_some(Budget& budget) = 0;  // false: the container is empty now
  };
  template <typename Container>
  class PendingContainer final : public Pending {
   public:
    PendingContainer(Container container, void (*step)(Container&, Budget&)) : container_(std::move(container)), step_(step) {}
    bool free_some(Budget& budget) override {
      step_(container_, budget);
      return !container_.empty();
    }

   private:
    Container container_;
    void (*step_)(Container&, Budget&);
  };

  void on_end_of_turn() {
    const Slice slice = Slice::beside_others(loop_.budget());
    do {
      if (!pending_.front()->free_some(loop_.budget())) pending_.pop_front();
    } while (!pending_.empty() && !slice.is_over());
    if (!pending_.empty()) loop_.on_next_turn(hook_);
  }

  Loop& loop_;
  std::deque<std::unique_ptr<Pending>> pending_;
  EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace io
