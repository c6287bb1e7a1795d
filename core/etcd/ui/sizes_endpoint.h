// core/etcd/ui/sizes_endpoint.h: /ui/sizes?prefix=…: which groups of keys have the most keys, and the most bytes; for who may read all keys that begin so.
//
// Each row is read once, slice by slice, as a large range is. Keys that change meanwhile may count or not.
#pragma once

#include <string>

#include "core/etcd/gateway/gateway_caller.h"
#include "core/etcd/pool.h"
#include "core/etcd/request/service_context.h"
#include "core/etcd/request/slice_queue.h"
#include "core/etcd/ui/group_sizes.h"
#include "core/rpc/http.h"

namespace etcd {

// idle -> reading, over any number of turns -> idle
class SizesWalk final : private Sliced, private rpc::CallCancelled {
 public:
  SizesWalk(ServiceContext& context, SliceQueue& queue, Pool<SizesWalk>& pool) : context_(context), queue_(queue), pool_(pool) {}
  void start(rpc::HttpCall& call);

 private:
  void run_slice() override;
  std::uint64_t connection() const override { return call_->connection(); }
  void on_cancelled() override { finish(); }
  bool read_some();  // false: it is over, and was answered
  void answer();
  bool is_refused();
  rpc::HttpCall& finish();  // back to the pool; the call is the caller's

  ServiceContext& context_;
  SliceQueue& queue_;
  Pool<SizesWalk>& pool_;
  rpc::HttpCall* call_ = nullptr;  // null: idle
  GatewayCaller caller_;
  std::string begin_;  // of all that is read,
  std::string end_;    // as mvcc::KeyRange has it
  std::string next_;   // where to go on
  GroupSizes sizes_;
};

class SizesEndpoint final : public rpc::HttpHandler {
 public:
  explicit SizesEndpoint(ServiceContext& context) : context_(context), queue_(context.loop) {}
  void handle(rpc::HttpCall& call) override;

 private:
  ServiceContext& context_;
  SliceQueue queue_;
  Pool<SizesWalk> walks_;
};

}  // namespace etcd
