// core/etcd/kv/range_operation.h: KV/Range, at once when it is serializable, after a read index otherwise.
//
// What one slice finishes is answered in the same turn, if that has time for it. Everything else takes turns with others (slice_queue.h),
// and reads the revision that is the newest when it begins. Its answer is in memory while it grows, in parts, since one message it must
// be: who wants less asks with a limit, or for a RangeStream.
// A compaction may overtake it. Then a revision that was named is answered with Compacted, and the newest is read anew. When another
// store is installed after it has begun it ends as unavailable.
#pragma once

#include <string>
#include <vector>

#include "core/api/kv.pb.h"
#include "core/etcd/pool.h"
#include "core/etcd/request/callers.h"
#include "core/etcd/request/linearizable_read.h"
#include "core/etcd/request/slice_queue.h"
#include "core/etcd/state/range_scan.h"

namespace etcd {

ScanBudget slice_budget(const Tuning& tuning);

// One Range that may be read, from its first slice to its last: idle -> waiting for its turn -> reading, and waiting for rows that memory
// does not have -> idle.
class RangeReading final : private Sliced, private io::MemoryWaiter, private sqlite::RowWait, private rpc::CallCancelled {
 public:
  RangeReading(ServiceContext& context, SliceQueue& queue, Pool<RangeReading>& pool) : context_(context), queue_(queue), pool_(pool) {}

  // Takes the request over, and returns to the pool once the call is answered, now or later.
  void start(rpc::UnaryCall& call, etcdserverpb::RangeRequest& request, base::Instant asked_at);

 private:
  void run_slice() override;
  std::uint64_t connection() const override { return call_->connection(); }
  void on_memory() override { queue_.add(*this); }
  void on_row_there() override { queue_.add(*this); }
  void on_cancelled() override;

  Refusal begin();
  void go_on();
  bool may_begin_large();
  void make_room();
  bool read();  // false: the call has been refused
  bool refuse(ErrorId why);
  void finish();

  ServiceContext& context_;
  SliceQueue& queue_;
  Pool<RangeReading>& pool_;
  rpc::UnaryCall* call_ = nullptr;  // null: idle
  etcdserverpb::RangeRequest request_;
  RangeScan scan_;
  Credential asker_;                  // as he was recognised when it began
  base::StoreGeneration generation_;  // of the store that is read
  unsigned begun_count_ = 0;          // 0: it waits for its turn; one more for each compaction that made it begin anew
  base::Instant asked_at_;            // by the client,
  base::Instant started_at_;          // and since when it may be read
  bool is_answered_ = false;          // with what there is
  bool is_large_ = false;             // one slice was not enough: it asks for memory

  // The response as it grows: in parts of about a megabyte, so that nothing large is ever copied.
  std::vector<std::string> parts_;
  std::size_t parts_bytes_ = 0;
  std::string last_;  // the one that grows
};

// Answers from the store as it stands.
class RangeReader {
 public:
  RangeReader(ServiceContext& context, SliceQueue& queue) : context_(context), queue_(queue) {}

  // Now or later; takes the request over. Requires: it is valid.
  void answer(rpc::UnaryCall& call, etcdserverpb::RangeRequest& request, base::Instant asked_at) {
    readings_.take(context_, queue_, readings_).start(call, request, asked_at);
  }

 private:
  ServiceContext& context_;
  SliceQueue& queue_;
  Pool<RangeReading> readings_;
};

class RangeOperation final : private LinearizableRead {
 public:
  RangeOperation(ServiceContext& context, RangeReader& reader, Pool<RangeOperation>& pool)
      : LinearizableRead(context), reader_(reader), pool_(pool) {}

  // Takes the request over, and returns to the pool once it may be read. Requires: the request is valid.
  void start(rpc::UnaryCall& call, etcdserverpb::RangeRequest& request);

 private:
  void answer(rpc::UnaryCall& call) override;
  void abandoned() override;

  RangeReader& reader_;
  Pool<RangeOperation>& pool_;
  etcdserverpb::RangeRequest request_;
  base::Instant asked_at_;
};

}  // namespace etcd
