// core/etcd/maintenance/snapshot_operation.h: Maintenance/Snapshot: what this member has, as a file for etcd's tools (backup reference §1).
//
//   idle -> waiting for the request -> (for a token of a later entry) -> measuring -> sending -> idle
//
// The file is of one instant, with all that was applied when the request came. Its size is known before its first byte, so the store is read
// twice. The client sets the pace: so much is made as he takes. One who takes nothing for long is left alone, since what he reads keeps the
// store from getting rid of old data; however much he takes, the store ends it when that becomes too much (storage/sqlite/sources.h).
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "core/etcd/backup/backup_writer.h"
#include "core/etcd/maintenance/store_reading.h"
#include "core/etcd/pool.h"
#include "core/etcd/request/linearizable_read.h"
#include "core/etcd/request/slice_queue.h"

namespace etcd {

class SnapshotOperation final : public rpc::StreamReceiver, private StoreReading, private ReadIndexWait, private Sliced, private io::Timer {
 public:
  SnapshotOperation(ServiceContext& context, StoreReaderPool& room, SliceQueue& slices, Pool<SnapshotOperation>& pool)
      : StoreReading(context, room), ReadIndexWait(context), slices_(slices), pool_(pool) {}
  ~SnapshotOperation() { context_.world.clock.disarm(*this); }

  // Then the receiver of the call, until it ends.
  void start(rpc::StreamCall& call);

 private:
  // rpc::StreamReceiver
  void on_message(std::string_view message) override;
  void on_half_close() override;
  void on_room() override;
  void on_cancelled() override { leave(); }

  void on_read_allowed() override { begin(); }
  void on_read_refused(ErrorId why) override { finish(to_status(why)); }

  // StoreReading
  void on_moment(const BackupMoment& moment) override;
  base::Status work(sqlite::Rows& rows) override;
  void on_worked() override;
  void on_unreadable(const rpc::Status& why) override;
  void on_idle() override;
  std::size_t held_bytes() const override { return file_->bytes() + bytes_.capacity(); }

  void run_slice() override;
  std::uint64_t connection() const override { return call_->connection(); }
  void on_timer() override;

  void begin();
  bool send_some();
  void send(std::string_view blob);
  void finish(const rpc::Status& status);
  void leave();

  using StoreReading::context_;
  SliceQueue& slices_;
  Pool<SnapshotOperation>& pool_;
  rpc::StreamCall* call_ = nullptr;  // null: idle, or the client has gone
  bool has_request_ = false;
  base::Instant began_at_;
  std::unique_ptr<BackupWriter> file_;
  bool is_measured_ = false;
  bool has_more_ = false;      // to measure, or to write
  std::string bytes_;          // of the file, not sent yet
  std::uint64_t sent_ = 0;     // of its bytes
  std::size_t untaken_ = 0;    // while there is no room, as of the last look;
  base::Instant waits_since_;  // since then it has not become less
};

class SnapshotHandler final : public rpc::StreamHandler {
 public:
  SnapshotHandler(ServiceContext& context, StoreReaderPool& room, SliceQueue& slices) : context_(context), room_(room), slices_(slices) {}

 private:
  rpc::StreamReceiver* open(rpc::StreamCall& call) override;

  ServiceContext& context_;
  StoreReaderPool& room_;
  SliceQueue& slices_;
  Pool<SnapshotOperation> operations_;
};

}  // namespace etcd
