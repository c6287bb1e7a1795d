#include "core/node/request/slice_queue.h"

#include <algorithm>
#include <utility>

#include "io/budget.h"
#include "io/work_list.h"

namespace node::inline lockstep_internal {

namespace {
// What a share spends before the next share runs: about one slice of a long read.
constexpr base::Duration kQuantum = io::kTurnMax / 20;
// The work that a turn does even if other code has spent its budget.
constexpr base::Duration kLeastWork = io::kTurnMax / 20;
// How many operations of one connection are interleaved. A small number keeps few responses in memory, and lets reads of the same keys,
// which are common after a restart, reuse the CPU caches.
constexpr int kSideBySide = 8;
}  // namespace

void SliceQueue::add(Sliced& operation) {
  const bool goes_on = running_ != 0 && operation.slice_ == running_;
  const Payer payer{goes_on, operation.connection()};
  const auto [found, is_new] = shares_.try_emplace(payer);
  Share& share = found->second;
  if (is_new) {
    share.payer = payer;
    share.credit = kQuantum;
    rotation_.push_back(share);
  }
  operation.turn_ = goes_on ? turn_ : 0;
  if (goes_on && has_running_begun_) {
    share.operations.insert_behind(kSideBySide - 1, operation);
  } else {
    share.operations.push_back(operation);
  }
  schedule_next_turn();
}

void SliceQueue::begin(Sliced& operation) {
  operation.slice_ = 0;  // left over from the object's previous call
  if (has_new_operation() || loop_.budget().is_spent() || loop_.budget().spent() >= at_once_) return add(operation);
  run(operation, false);
}

void SliceQueue::schedule_next_turn() {
  if (is_asked_) return;
  is_asked_ = true;
  loop_.on_next_turn(hook_);
}

void SliceQueue::on_end_of_turn() {
  is_asked_ = false;
  ++turn_;
  const base::Duration before = loop_.budget().spent();
  while (!rotation_.is_empty()) {
    Share& share = rotation_.front();
    if (share.operations.is_empty()) {  // its operations have finished or were cancelled
      shares_.erase(Payer(share.payer));
      continue;
    }
    if (loop_.budget().is_spent() && loop_.budget().spent() - before >= kLeastWork) break;
    if (share.operations.front().turn_ == turn_) break;  // one slice a turn
    run_first_of(share);
  }
  if (!rotation_.is_empty()) schedule_next_turn();
}

void SliceQueue::run_first_of(Share& share) {
  share.credit -= run(share.operations.pop_front(), share.payer.has_begun);
  if (share.credit > base::Duration::zero()) return;
  // Overspending is deducted from the next quantum.
  share.credit = std::max(share.credit + kQuantum, kQuantum / 8);
  share.unlink();
  rotation_.push_back(share);
}

// The operation may be gone afterwards, or in use for another call.
base::Duration SliceQueue::run(Sliced& operation, bool has_begun) {
  io::Budget& budget = loop_.budget();
  const base::Duration before = budget.spent();
  budget.pay(io::Work::slice);
  operation.slice_ = ++slices_;
  const std::uint64_t outer = std::exchange(running_, slices_);
  const bool had_outer_begun = std::exchange(has_running_begun_, has_begun);
  operation.run_slice();
  running_ = outer;
  has_running_begun_ = had_outer_begun;
  return budget.spent() - before;
}

}  // namespace node
