#include "io/sim/loop.h"

#include <algorithm>

#include "core/base/assert.h"

namespace io::sim::inline lockstep_internal {

namespace {
// Far above what any turn needs: beyond it two hooks ask for each other for ever.
constexpr std::size_t kHooksPerTurnMax = 1'000'000;
}  // namespace

Loop::~Loop() {
  life_.host.cancel(event_);
  for (io::EndOfTurn* const hook : ending_) {
    if (hook != nullptr) drop_pending(*hook);
  }
  for (io::EndOfTurn* const hook : later_) drop_pending(*hook);
}

void Loop::want_turn() {
  if (!event_.is_scheduled() && !life_.is_dead) life_.host.schedule(event_, life_.host.now());
}

void Loop::at_end_of_turn(io::EndOfTurn& hook) {
  ASSERT(!life_.host.is_in_job());
  if (std::find(ending_.begin(), ending_.end(), &hook) != ending_.end()) return;
  ending_.push_back(&hook);
  add_pending(hook);
  if (life_.host.is_in_turn()) return;
  if (late_.is_waiting()) life_.host.cancel(event_);  // this hook does not wait for the deferred ones
  want_turn();
}

void Loop::on_next_turn(io::EndOfTurn& hook) {
  ASSERT(!life_.host.is_in_job());
  if (std::find(later_.begin(), later_.end(), &hook) != later_.end()) return;
  later_.push_back(&hook);
  add_pending(hook);
  want_turn();
}

void Loop::forget(io::EndOfTurn& hook) {
  if (const auto ending = std::find(ending_.begin(), ending_.end(), &hook); ending != ending_.end()) {
    *ending = nullptr;
    drop_pending(hook);
  }
  if (std::erase(later_, &hook) > 0) drop_pending(hook);
}

void Loop::run_one_later() {
  if (later_.empty()) return;  // only hooks at the end of this turn, or all forgotten
  if (const std::optional<VirtualTime> later = late_.postpone()) return life_.host.schedule(event_, *later);
  io::EndOfTurn* const hook = later_.front();
  later_.erase(later_.begin());
  if (!later_.empty()) want_turn();
  call_pending(*hook);
}

Budget Loop::end_turn() {
  for (std::size_t i = 0; i < ending_.size(); ++i) {  // a hook may ask for more
    ASSERT(i < kHooksPerTurnMax);
    io::EndOfTurn* const hook = ending_[i];
    ending_[i] = nullptr;
    if (hook != nullptr) call_pending(*hook);
  }
  ending_.clear();
  const Budget done = budget();
  budget().begin_turn();
  return done;
}

}  // namespace io::sim
