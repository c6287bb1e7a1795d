// core/etcd/kv/range_stream.h: KV/RangeStream, a Range whose response is split into messages in key order (behaviour reference §2.2).
//
//   waiting for the request -> waiting for the read index -> queued -> sending -> finished, or the client disconnected
//
// Merged, the messages equal the Range response. The header, `more` and `count` are sent with the last keys, so a message has no keys only
// if the whole result is empty. All messages are of the revision that was current when the read started. If a compaction overtakes a read
// of the current revision before its first message, the read restarts. If a snapshot is installed, the stream fails as unavailable. For a
// range of any size the member holds one full message, one being filled, and a limited amount that the client has not read yet.
//
// A sort target with the order NONE is honoured only if all keys fit in the first message. That is also the only case that etcd sorts
// correctly: it sorts each message separately, and continues after that message's last key.
#pragma once

#include <optional>
#include <string>

#include "core/api/kv.pb.h"
#include "core/etcd/errors.h"
#include "core/etcd/request/callers.h"
#include "core/etcd/request/operations.h"
#include "core/etcd/state/range_scan.h"
#include "core/node/pool.h"
#include "core/node/request/slice_queue.h"

namespace etcd::inline lockstep_internal {

// Rejects requests that cannot be streamed in key order. The order NONE is accepted with any target. The errors are not in the table of
// errors.h.
std::optional<rpc::Status> validate_stream(const etcdserverpb::RangeRequest& request);

class RangeStreamOperation final : public rpc::StreamReceiver, private ReadIndexWait, private node::Sliced, private sqlite::RowWait {
 public:
  RangeStreamOperation(ServiceContext& context, node::SliceQueue& queue, node::Pool<RangeStreamOperation>& pool)
      : ReadIndexWait(context), queue_(queue), pool_(pool) {}

  // Receives the call's messages until the call ends, then returns to the pool.
  void start(rpc::StreamCall& call);

 private:
  void on_message(std::string_view message) override;
  void on_half_close() override;
  void on_room() override { queue_.begin(*this); }
  void on_row_there() override { queue_.add(*this); }
  void on_cancelled() override;
  void on_read_allowed() override;
  void on_read_refused(node::ErrorId why) override;
  void run_slice() override;
  std::uint64_t connection() const override { return call_->connection(); }

  bool begin_scan();  // false: it has ended
  bool is_chunk_full() const;
  void set_chunk_aside();
  void send(std::string_view response);
  bool sort_only_message();  // false: it has ended, or restarts
  void send_last();
  void on_overtaken(ErrorId why);
  void finish(const rpc::Status& status);
  void on_disk_failed(const base::Error& error);
  void reset();

  node::SliceQueue& queue_;
  node::Pool<RangeStreamOperation>& pool_;
  rpc::StreamCall* call_ = nullptr;  // null: idle
  bool has_request_ = false;
  bool has_begun_ = false;  // reading has started
  bool has_sent_ = false;   // the first message was sent
  etcdserverpb::RangeRequest request_;
  etcdserverpb::RangeRequest::SortTarget target_ = etcdserverpb::RangeRequest::KEY;  // applies if the response is one message
  RangeScan scan_;
  node::Credential asker_;            // the caller, as authenticated at the start
  base::StoreGeneration generation_;  // of the store that is read
  Header header_;                     // the header for the final message
  std::string full_;                  // RangeResponse fields to send once more keys are known to follow; or empty
  std::string chunk_;                 // the fields of the next message
  std::uint64_t chunk_keys_ = 0;
  std::uint64_t chunk_keys_max_ = 0;
};

class RangeStreamHandler final : public rpc::StreamHandler {
 public:
  RangeStreamHandler(ServiceContext& context, node::SliceQueue& queue) : context_(context), queue_(queue) {}

 private:
  bool is_finite() const override { return true; }
  rpc::StreamReceiver* open(rpc::StreamCall& call) override;

  ServiceContext& context_;
  node::SliceQueue& queue_;
  node::Pool<RangeStreamOperation> operations_;
};

}  // namespace etcd
