// core/node/maintenance/store_reading.h: base class that reads all rows of the store off the event loop, as of the time of a client's
// request.
//
//   idle -> waiting (for applied changes to reach the store's files) -> resting <-> working (a job reads) -> idle
//
// If the client disconnects while a job runs, the reader becomes idle only when that job has finished.
#pragma once

#include <cstddef>
#include <memory>

#include "core/node/request/context.h"
#include "core/rpc/status.h"
#include "io/memory_ledger.h"

namespace node::inline lockstep_internal {

// Shared by all store readers of a member.
struct StoreReaderPool {
  io::MemoryLedger& memory;
  unsigned readers = 0;
};

class StoreReading : private CommitWait, private sqlite::RowWork {
 protected:
  StoreReading(Context& context, StoreReaderPool& reader_pool) : context_(context), reader_pool_(reader_pool) {}
  ~StoreReading();

  // Prepares to read all rows `times` times. on_moment() or on_unreadable() follows, now or later. Requires: idle.
  void begin_reading(unsigned times);
  // Reads some more, in a job. on_worked() or on_unreadable() follows. Requires: it is resting.
  void work_on();
  // Ends the read. on_idle() follows, now or later, and no other callback does. A second call has no effect.
  void end_reading();

  // The store's state hash. Requires: on_moment() was called, and end_reading() was not.
  base::Hash128 state_hash() const { return rows_->state(); }

  // The rows are those after the entry `applied`.
  virtual void on_moment(base::EntryId applied) = 0;
  virtual base::Status work(sqlite::Rows& rows) = 0;  // runs off the event loop; must not touch shared state
  virtual void on_worked() = 0;
  // The subclass must send the error to the client and call end_reading().
  virtual void on_unreadable(const rpc::Status& why) = 0;
  virtual void on_idle() = 0;
  // Memory that the subclass holds, in addition to the fixed cost of a reader.
  virtual std::size_t held_bytes() const = 0;

  Context& context_;

 private:
  enum class Stage : std::uint8_t { idle, waiting, resting, working, leaving };

  void on_committed() override { take_row_snapshot(); }
  base::Status run(sqlite::Rows& rows) override { return work(rows); }
  void finished(const base::Status& done) override;
  void take_row_snapshot();
  void refuse(const base::Error& error);
  void release();

  StoreReaderPool& reader_pool_;
  Stage stage_ = Stage::idle;
  unsigned times_ = 1;
  std::unique_ptr<sqlite::RowSnapshot> rows_;
  std::size_t counted_bytes_ = 0;  // as reported to the memory tracker
};

}  // namespace node
