// core/etcd/maintenance/defragment_operation.h: Maintenance/Defragment (behaviour reference §8.2).
//   idle -> removing compacted rows -> releasing pages -> idle: no free pages are left, timed out, or the client disconnected
//
// The store always returns free pages to the file system in small steps. Defragment uses larger steps, off the event loop, while reads and
// writes continue. It responds before etcdctl times out, and the store releases any remaining pages at its usual rate.
// Freeing space needs some space. So the call fails if it has freed nothing on a nearly full disk, unless there was nothing to free.
#pragma once

#include "core/api/maintenance.pb.h"
#include "core/etcd/request/service_context.h"
#include "core/etcd/state/compactor.h"
#include "core/node/pool.h"
#include "io/clock.h"
#include "storage/sqlite/backend.h"

namespace etcd::inline lockstep_internal {

class DefragmentOperation final : private RemovalWait, private sqlite::ShrinkWait, private rpc::CallCancelled {
 public:
  DefragmentOperation(ServiceContext& context, node::Pool<DefragmentOperation>& pool) : context_(context), pool_(pool) {}

  // Answers the call on a later turn, and returns to the pool.
  void start(rpc::UnaryCall& call);

 private:
  void on_removed() override;
  void on_shrunk() override;
  void on_timer();
  void on_cancelled() override;
  void log(std::string_view message) const;
  void answer(bool is_complete);
  rpc::UnaryCall& finish();  // returns to the pool; the caller must end the call

  ServiceContext& context_;
  node::Pool<DefragmentOperation>& pool_;
  rpc::UnaryCall* call_ = nullptr;  // null: idle
  base::Instant began_at_;
  std::uint64_t bytes_before_ = 0;  // the store's size before the defragmentation
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace etcd
