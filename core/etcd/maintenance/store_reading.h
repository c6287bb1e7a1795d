// core/etcd/maintenance/store_reading.h: all rows of the store, as they stood when a client asked, read off the loop on his behalf.
//
//   idle -> waiting (what is applied reaches the store's files) -> resting <-> working (a job reads) -> idle
//
// Once the client has gone, a job that is under way still ends. Until then this is not idle.
#pragma once

#include <cstddef>
#include <memory>

#include "core/etcd/backup/records.h"
#include "core/etcd/request/service_context.h"
#include "core/rpc/status.h"
#include "io/memory_ledger.h"

namespace etcd {

// What all readings of a member share.
struct StoreReaderPool {
  static constexpr unsigned kReadersMax = 4;  // each holds back old data in the store, and some memory
  io::MemoryLedger& memory;
  unsigned readers = 0;
};

class StoreReading : private CommitWait, private sqlite::RowWork {
 protected:
  StoreReading(ServiceContext& context, StoreReaderPool& room) : context_(context), room_(room) {}
  ~StoreReading();

  // All rows will be read `times`. on_moment() or on_unreadable() follows, now or later. Requires: it is idle.
  void begin_reading(unsigned times);
  // Reads some more, in a job. on_worked() or on_unreadable() follows. Requires: it is resting.
  void work_on();
  // Nobody wants it any more; on_idle() follows, now or later. Nothing else does. No effect when that was said before.
  void end_reading();

  // What the rows are.
  virtual void on_moment(const BackupMoment& moment) = 0;
  virtual base::Status work(sqlite::Rows& rows) = 0;  // off the loop, where nothing else may be touched but what only it uses
  virtual void on_worked() = 0;
  // The client is to be told, and end_reading() is due.
  virtual void on_unreadable(const rpc::Status& why) = 0;
  virtual void on_idle() = 0;
  // In memory, besides what every reading needs.
  virtual std::size_t held_bytes() const = 0;

  // In a job: some hundredths of a second. A turn of the loop does much less.
  std::uint64_t records_at_once() const { return 200 * context_.config.tuning.range_slice_rows; }

  ServiceContext& context_;

 private:
  enum class Stage : std::uint8_t { idle, waiting, resting, working, leaving };

  void on_committed() override { take(); }
  base::Status run(sqlite::Rows& rows) override { return work(rows); }
  void finished(const base::Status& done) override;
  void take();
  void refuse(const base::Error& error);
  void release();

  StoreReaderPool& room_;
  Stage stage_ = Stage::idle;
  unsigned times_ = 1;
  std::unique_ptr<sqlite::RowSnapshot> rows_;
  std::size_t counted_bytes_ = 0;  // by the ledger
};

}  // namespace etcd
