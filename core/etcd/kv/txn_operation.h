// core/etcd/kv/txn_operation.h: a read-only transaction. A serializable one runs immediately, and a linearizable one after a read index.
//
// It is answered in the same turn if the budget allows. Otherwise it continues in slices, and sees the store as of its start. It restarts
// if a compaction overtakes it, and fails as unavailable if a snapshot is installed meanwhile.
#pragma once

#include <cstdint>
#include <optional>

#include "core/api/kv.pb.h"
#include "core/etcd/request/callers.h"
#include "core/etcd/request/operations.h"
#include "core/etcd/state/response_parts.h"
#include "core/etcd/state/txn.h"
#include "core/node/pool.h"
#include "core/node/request/slice_queue.h"

namespace etcd::inline lockstep_internal {

// Executes one read-only transaction.
class TxnRead final : private node::Sliced, private io::MemoryWaiter, private rpc::CallCancelled {
 public:
  TxnRead(ServiceContext& context, node::SliceQueue& queue, node::Pool<TxnRead>& pool) : context_(context), queue_(queue), pool_(pool) {}

  // Takes the request over, and returns to the pool once the call is answered. Requires: the request is valid and read only (txn.h).
  void start(rpc::UnaryCall& call, etcdserverpb::TxnRequest& request);

 private:
  void begin();
  Refusal identify_caller();
  bool is_allowed(const io::Slice& slice);  // false: the call has been refused
  bool execute_slice(const io::Slice& slice);
  bool has_first_memory();  // false: on_memory() follows
  void run_slice() override;
  void on_memory() override { queue_.add(*this); }
  std::uint64_t connection() const override { return call_->connection(); }
  void on_cancelled() override { finish(); }
  void finish();

  ServiceContext& context_;
  node::SliceQueue& queue_;
  node::Pool<TxnRead>& pool_;
  rpc::UnaryCall* call_ = nullptr;  // null: idle
  etcdserverpb::TxnRequest request_;
  ResponseParts response_{context_.config.tuning.limits.response_part_bytes};
  std::optional<node::Credential> asker_;  // the caller, as authenticated at the start
  std::optional<TxnAccess> check_;         // set while the permission check is running
  std::optional<TxnRun> run_;
  // The state of the store at the start.
  base::StoreGeneration generation_;
  mvcc::Revision pinned_;
  std::optional<mvcc::Revision> compacted_;
  base::Instant asked_at_;
  bool is_answered_ = false;
  bool is_large_ = false;     // it reserves memory before each slice
  unsigned begun_count_ = 0;  // 1, plus 1 for each restart after a compaction
};

// Answers from the local store, without a read index.
class TxnReader {
 public:
  TxnReader(ServiceContext& context, node::SliceQueue& queue) : context_(context), queue_(queue) {}

  // Serves a read-only transaction; see TxnRead::start().
  void answer(rpc::UnaryCall& call, etcdserverpb::TxnRequest& request) { reads_.take(context_, queue_, reads_).start(call, request); }

 private:
  ServiceContext& context_;
  node::SliceQueue& queue_;
  node::Pool<TxnRead> reads_;
};

class TxnOperation final : private LinearizableRead {
 public:
  TxnOperation(ServiceContext& context, TxnReader& reader, node::Pool<TxnOperation>& pool)
      : LinearizableRead(context), reader_(reader), pool_(pool) {}

  // Takes the request over, and returns to the pool once it may be read. Requires: as TxnRead::start().
  void start(rpc::UnaryCall& call, etcdserverpb::TxnRequest& request);

 private:
  void answer(rpc::UnaryCall& call) override;
  void abandoned() override { pool_.give_back(*this); }

  TxnReader& reader_;
  node::Pool<TxnOperation>& pool_;
  etcdserverpb::TxnRequest request_;
};

}  // namespace etcd
