// core/node/maintenance/snapshot_operation.h: Maintenance/Snapshot, which streams this member's state as a backup file
// (backup reference §1).
//
//   idle -> waiting for the request -> (read index) -> measuring -> sending -> idle
//
// The file is a consistent view that includes everything applied before the request. Its size must be known before the first byte is sent,
// so the store is read twice. The file is produced only as fast as the client reads it. An open read keeps the store from discarding old
// data, so the backup is aborted if the client reads nothing for a minute, or if too much old data builds up (storage/sqlite/sources.h).
//
// Invariants:
//   - The file has every entry that was committed before the request, unless the client allows a stale backup.
//   - No file ends with its checksum while the member may be corrupt, unless the client allows that, and the file says so.
// A client of lockstepd allows both, as in etcd, unless it sends kCheckedBackupMetadata. The base of an archive allows neither.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/node/backup/backup_source.h"
#include "core/node/maintenance/store_reading.h"
#include "core/node/pool.h"
#include "core/node/request/linearizable_read.h"
#include "core/node/request/slice_queue.h"

namespace node::inline lockstep_internal {

// The metadata of the call. Any value will do.
// The client insists on the backup of a member that may be corrupt.
inline constexpr std::string_view kAllowCorruptMetadata = "lockstep-allow-corrupt";
// The client accepts the member's own state, however old it is. The member then needs no quorum.
inline constexpr std::string_view kAllowStaleMetadata = "lockstep-allow-stale";
// The client of lockstepd requests the checks that a service always makes.
inline constexpr std::string_view kCheckedBackupMetadata = "lockstep-checked-backup";

// The error for a backup that has got no read index.
rpc::Status unconfirmed_backup();

enum class SnapshotContent : std::uint8_t {
  backup,
  whole_store,  // with the members and the state hash, as the base of an archive
};

class SnapshotOperation final : public rpc::StreamReceiver, private StoreReading, private ReadIndexWait, private Sliced {
 public:
  SnapshotOperation(Context& context, StoreReaderPool& reader_pool, SliceQueue& slices, Pool<SnapshotOperation>& pool)
      : StoreReading(context, reader_pool), ReadIndexWait(context), slices_(slices), pool_(pool) {}

  // Receives the call's messages until the call ends.
  void start(rpc::StreamCall& call, SnapshotContent content);

 private:
  // rpc::StreamReceiver
  void on_message(std::string_view message) override;
  void on_half_close() override;
  void on_room() override;
  void on_cancelled() override { leave(); }

  void on_read_allowed() override { begin(); }
  void on_read_refused(ErrorId why) override;

  // StoreReading
  void on_moment(base::EntryId applied) override;
  base::Status work(sqlite::Rows& rows) override;
  void on_worked() override;
  void on_unreadable(const rpc::Status& why) override;
  void on_idle() override;
  std::size_t held_bytes() const override { return file_->bytes() + bytes_.capacity(); }

  void run_slice() override;
  std::uint64_t connection() const override { return call_->connection(); }
  void on_timer();

  // Whether the client does without the check that this metadata turns off.
  bool waives(std::string_view metadata) const;
  std::optional<rpc::Status> refusal() const;
  void begin();
  bool send_some();
  void send(std::string_view blob);
  void finish(const rpc::Status& status);
  void leave();

  using StoreReading::context_;
  SliceQueue& slices_;
  Pool<SnapshotOperation>& pool_;
  rpc::StreamCall* call_ = nullptr;  // null: idle, or the client has gone
  SnapshotContent content_ = SnapshotContent::backup;
  bool has_request_ = false;
  bool is_marked_ = false;  // the file says that the member may be corrupt
  base::Instant began_at_;
  std::unique_ptr<BackupSource> file_;
  bool is_measured_ = false;
  bool has_more_ = false;      // to measure, or to write
  std::string bytes_;          // the bytes of the file that are not sent yet
  std::uint64_t sent_ = 0;     // bytes sent so far
  std::size_t unread_ = 0;     // unread bytes at the last check, while the stream is full
  base::Instant waits_since_;  // when that number last decreased
  io::Timer timer_{[this] { on_timer(); }};
};

class SnapshotHandler final : public rpc::StreamHandler {
 public:
  SnapshotHandler(Context& context, StoreReaderPool& reader_pool, SliceQueue& slices, SnapshotContent content)
      : context_(context), reader_pool_(reader_pool), slices_(slices), content_(content) {}

 private:
  rpc::StreamReceiver* open(rpc::StreamCall& call) override;

  Context& context_;
  StoreReaderPool& reader_pool_;
  SliceQueue& slices_;
  const SnapshotContent content_;
  Pool<SnapshotOperation> operations_;
};

}  // namespace node
