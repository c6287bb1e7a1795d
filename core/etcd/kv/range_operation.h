// core/etcd/kv/range_operation.h: KV/Range. A serializable request runs immediately, and a linearizable one after a read index.
//
// A range that fits in one slice is answered in the same turn, if the turn has budget left. Other ranges go through the slice queue
// (slice_queue.h), and read the revision that is current when they start. The response is a single message, so it is built in memory, in
// parts. Clients that want smaller responses use a limit or RangeStream.
//
// If a compaction overtakes the read, a request for a specific revision fails as compacted, and a request for the current revision
// restarts. If a snapshot is installed during the read, the request fails as unavailable.
#pragma once

#include <string>
#include <vector>

#include "core/api/kv.pb.h"
#include "core/etcd/errors.h"
#include "core/etcd/request/callers.h"
#include "core/etcd/request/operations.h"
#include "core/etcd/state/range_scan.h"
#include "core/node/pool.h"
#include "core/node/request/slice_queue.h"

namespace etcd::inline lockstep_internal {

ScanBudget slice_budget(const Tuning& tuning);

// Executes one Range, from its first slice to its last.
//   idle -> queued -> reading, or waiting for rows that are not in memory -> idle
class RangeReading final : private node::Sliced, private io::MemoryWaiter, private sqlite::RowWait, private rpc::CallCancelled {
 public:
  RangeReading(ServiceContext& context, node::SliceQueue& queue, node::Pool<RangeReading>& pool)
      : context_(context), queue_(queue), pool_(pool) {}

  // Takes the request over, and returns to the pool once the call is answered, now or later.
  void start(rpc::UnaryCall& call, etcdserverpb::RangeRequest& request, base::Instant asked_at);

 private:
  void run_slice() override;
  std::uint64_t connection() const override { return call_->connection(); }
  void on_memory() override { queue_.add(*this); }
  void on_row_there() override { queue_.add(*this); }
  void on_cancelled() override;

  Refusal begin();
  void queue_next_slice();
  bool may_begin_large();
  void start_part_if_full();
  bool read();  // false: the call has been refused
  bool refuse(ErrorId why);
  void finish();

  ServiceContext& context_;
  node::SliceQueue& queue_;
  node::Pool<RangeReading>& pool_;
  rpc::UnaryCall* call_ = nullptr;  // null: idle
  etcdserverpb::RangeRequest request_;
  RangeScan scan_;
  node::Credential asker_;            // the caller, as authenticated at the start
  base::StoreGeneration generation_;  // of the store that is read
  unsigned begun_count_ = 0;          // 0: still queued; incremented by each restart after a compaction
  base::Instant asked_at_;            // when the request arrived
  base::Instant started_at_;          // when the read was allowed to start
  bool is_answered_ = false;          // the response has the data, not an error
  bool is_large_ = false;             // it needs more than one slice, so it reserves memory

  // The response so far, in parts of about a megabyte, so that no large buffer is ever copied.
  std::vector<std::string> parts_;
  std::size_t parts_bytes_ = 0;
  std::string last_;  // the part being filled
};

// Answers from the local store, without a read index.
class RangeReader {
 public:
  RangeReader(ServiceContext& context, node::SliceQueue& queue) : context_(context), queue_(queue) {}

  // Responds now or later; takes the request over. Requires: the request is valid.
  void answer(rpc::UnaryCall& call, etcdserverpb::RangeRequest& request, base::Instant asked_at) {
    readings_.take(context_, queue_, readings_).start(call, request, asked_at);
  }

 private:
  ServiceContext& context_;
  node::SliceQueue& queue_;
  node::Pool<RangeReading> readings_;
};

class RangeOperation final : private LinearizableRead {
 public:
  RangeOperation(ServiceContext& context, RangeReader& reader, node::Pool<RangeOperation>& pool)
      : LinearizableRead(context), reader_(reader), pool_(pool) {}

  // Takes the request over, and returns to the pool once it may be read. Requires: the request is valid.
  void start(rpc::UnaryCall& call, etcdserverpb::RangeRequest& request);

 private:
  void answer(rpc::UnaryCall& call) override;
  void abandoned() override;

  RangeReader& reader_;
  node::Pool<RangeOperation>& pool_;
  etcdserverpb::RangeRequest request_;
  base::Instant asked_at_;
};

}  // namespace etcd
