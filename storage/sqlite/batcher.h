// storage/sqlite/batcher.h: owns the tail, and decides when its open batch is sealed.
//
// A batch is sealed when it is full, when its delay has passed, or when the store's user needs it in the files. In the last two cases it
// stays open until the worker is idle, and so takes the changes that arrive meanwhile.
//
// Invariants:
//   - A batch ends with a whole entry.
//   - An open batch with a finished entry is never forgotten: its timer is armed, or its flush is due.
#pragma once

#include <cstdint>
#include <memory>

#include "core/base/assert.h"
#include "io/callback.h"
#include "io/clock.h"
#include "storage/sqlite/backend.h"
#include "storage/sqlite/tail.h"
#include "storage/sqlite/writer_state.h"

namespace sqlite::inline lockstep_internal {

class Batcher {
 public:
  // All references outlive it. `on_work` runs when a batch has been sealed, or seal_if_due() may seal one.
  Batcher(io::Clock& clock, const BackendOptions& options, const WriterFacts& facts, io::Callback on_work)
      : clock_(clock), options_(options), facts_(facts), on_work_(on_work) {}

  // Begins an empty tail after what the files hold.
  void open(const Meta& meta);
  // Requires: open() was called.
  Tail& tail() const {
    ASSERT(tail_ != nullptr);
    return *tail_;
  }

  // Call it after each entry and each discard.
  void on_change();
  // The open batch should be written although it is small.
  void want_flush() { is_flush_due_ = true; }
  // Call it when the worker is idle.
  void seal_if_due();
  // Seals the open batch, unless it is empty or has an unfinished entry.
  void seal_rest();
  // Likewise, and it ends that batch's delay.
  void seal_now();

  // As in Backend.
  std::uint64_t discards_max() const;
  void hurry() { hurried_batch_ = tail().newest_batch(); }
  bool is_hurried() const { return tail().taken_batch() < hurried_batch_; }

  // Ends the current delay, because the store has failed.
  void disarm() { timer_.disarm(); }
  // Begins no further delay, because the store closes.
  void close();
  // Requires: the store is open, and has not failed.
  void check_invariants() const;

 private:
  bool is_full() const;
  std::uint64_t rows_max() const;
  void on_delay_over();

  io::Clock& clock_;
  const BackendOptions& options_;
  const WriterFacts& facts_;
  const io::Callback on_work_;
  std::unique_ptr<Tail> tail_;
  std::uint64_t delays_left_ = 0;    // after the current one
  std::uint64_t dropped_count_ = 0;  // of the open batch, when its current delay began
  std::uint64_t hurried_batch_ = 0;  // the newest one at the last call of hurry()
  bool is_flush_due_ = false;
  bool is_closed_ = false;
  io::Timer timer_{[this] { on_delay_over(); }};
};

}  // namespace sqlite
