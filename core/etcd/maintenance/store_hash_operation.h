// core/etcd/maintenance/store_hash_operation.h: Maintenance/Hash, one checksum over this member's whole store (backup reference §5).
//
//   idle -> reading -> idle: answered, or the client disconnected
//
// It reads the local store. As in etcd, it includes compacted rows that are not yet deleted, so use HashKV to compare members.
#pragma once

#include <cstdint>
#include <optional>

#include "core/etcd/backup/records.h"
#include "core/etcd/backup/records_hash.h"
#include "core/etcd/request/service_context.h"
#include "core/node/maintenance/store_reading.h"
#include "core/node/pool.h"

namespace etcd::inline lockstep_internal {

class StoreHashOperation final : private node::StoreReading, private rpc::CallCancelled {
 public:
  StoreHashOperation(ServiceContext& context, node::StoreReaderPool& reader_pool, node::Pool<StoreHashOperation>& pool)
      : node::StoreReading(context, reader_pool), context_(context), pool_(pool) {}

  // Answers the call, now or later, and returns to the pool.
  void start(rpc::UnaryCall& call);

 private:
  void on_moment(base::EntryId applied) override;
  base::Status work(sqlite::Rows& rows) override;
  void on_worked() override;
  void on_unreadable(const rpc::Status& why) override;
  void on_idle() override;
  std::size_t held_bytes() const override { return records_->bytes(); }
  void on_cancelled() override;

  ServiceContext& context_;
  node::Pool<StoreHashOperation>& pool_;
  rpc::UnaryCall* call_ = nullptr;  // null: idle, or the client has gone
  std::optional<BackupRecords> records_;
  RecordsHash hash_;
  base::Instant began_at_;
  bool has_more_ = false;
};

}  // namespace etcd
