// core/etcd/ui/sizes_endpoint.h: /ui/sizes?prefix=… reports the key prefixes with the most keys and the most bytes.
//
// The caller needs read permission for the whole prefix. The scan reads each row once, in slices, like a large Range. Keys that change
// during the scan may or may not be counted.
#pragma once

#include <string>

#include "core/etcd/request/service_context.h"
#include "core/etcd/ui/group_sizes.h"
#include "core/node/gateway/gateway_caller.h"
#include "core/node/pool.h"
#include "core/node/request/slice_queue.h"
#include "core/rpc/http.h"
#include "io/slice.h"

namespace etcd::inline lockstep_internal {

// One scan. States: idle -> reading (any number of turns) -> idle.
class SizesWalk final : private node::Sliced, private rpc::CallCancelled {
 public:
  SizesWalk(ServiceContext& context, node::SliceQueue& queue, node::Pool<SizesWalk>& pool)
      : context_(context), queue_(queue), pool_(pool) {}
  void start(rpc::HttpCall& call);

 private:
  void run_slice() override;
  std::uint64_t connection() const override { return call_->connection(); }
  void on_cancelled() override { finish(); }
  bool read_some(const io::Slice& slice);  // returns false once the response has been sent
  void respond();
  bool is_refused();
  rpc::HttpCall& finish();  // returns this object to the pool; the caller must respond to the call

  ServiceContext& context_;
  node::SliceQueue& queue_;
  node::Pool<SizesWalk>& pool_;
  rpc::HttpCall* call_ = nullptr;  // null while idle
  node::GatewayCaller caller_;
  std::string begin_;  // the range to scan,
  std::string end_;    // encoded as in mvcc::KeyRange
  std::string next_;   // the key at which the next slice starts
  GroupSizes sizes_;
};

class SizesEndpoint final : public rpc::HttpHandler {
 public:
  explicit SizesEndpoint(ServiceContext& context) : context_(context), queue_(context.loop) {}
  void handle(rpc::HttpCall& call) override;

 private:
  ServiceContext& context_;
  node::SliceQueue queue_;
  node::Pool<SizesWalk> walks_;
};

}  // namespace etcd
