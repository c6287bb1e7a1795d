#include "core/etcd/maintenance/defragment_operation.h"

#include <chrono>
#include <utility>

#include "core/base/assert.h"
#include "core/base/log_text.h"
#include "core/etcd/measures.h"
#include "core/node/state/store_size.h"

namespace etcd::inline lockstep_internal {

namespace {
constexpr base::Duration kDefragmentTimeout = std::chrono::seconds(4);  // etcdctl times out after 5 s
constexpr std::string_view kNothingFreed =
    "etcdserver: defragmentation freed nothing, and the disk is nearly full; free some disk space or enlarge the disk, and try again";
}  // namespace

void DefragmentOperation::start(rpc::UnaryCall& call) {
  ASSERT(call_ == nullptr);
  call_ = &call;
  call.on_cancel(*this);
  log("starting defragment");
  log("defragmenting");
  began_at_ = context_.world.clock.now();
  bytes_before_ = context_.machine.backend().size_bytes();
  context_.world.observer.measures().come(measure::kDefragmentations);
  context_.world.clock.arm(timer_, context_.world.clock.now() + kDefragmentTimeout);
  if (context_.machine.is_removing()) context_.machine.wait_for_removal(*this);
  else on_removed();
}

void DefragmentOperation::on_removed() { context_.machine.backend().shrink(*this); }

void DefragmentOperation::on_shrunk() { answer(true); }

void DefragmentOperation::on_timer() { answer(false); }

void DefragmentOperation::on_cancelled() { finish(); }

void DefragmentOperation::log(std::string_view message) const {
  const sqlite::Backend& backend = context_.machine.backend();
  context_.world.observer.log(
      io::Level::info, message,
      {{"current-db-size-bytes", node::store_size(backend)}, {"current-db-size-in-use-bytes", node::store_size_in_use(backend)}});
}

void DefragmentOperation::answer(bool is_complete) {
  const base::Duration took = context_.world.clock.moment() - began_at_;
  const sqlite::Backend& backend = context_.machine.backend();
  const bool has_work_left = !is_complete || backend.size_bytes() > backend.size_in_use_bytes();
  if (has_work_left && backend.size_bytes() >= bytes_before_ && backend.is_tight()) {
    context_.world.observer.log(io::Level::warn, "failed to defragment", {{"error", kNothingFreed}});
    return finish().fail({rpc::StatusCode::resource_exhausted, std::string(kNothingFreed)});
  }
  context_.world.observer.log(io::Level::info, "finished defragmenting directory",
                              {{"current-db-size-bytes", node::store_size(backend)},
                               {"current-db-size-in-use-bytes", node::store_size_in_use(backend)},
                               {"took", base::duration_text(took)}});
  log("finished defragment");
  context_.world.observer.measures().add(measure::kStoreDefragment, took);
  finish().respond(etcdserverpb::DefragmentResponse().SerializeAsString());
}

rpc::UnaryCall& DefragmentOperation::finish() {
  RemovalWait::unlink();
  ShrinkWait::unlink();
  timer_.disarm();
  context_.world.observer.measures().go(measure::kDefragmentations);
  pool_.give_back(*this);
  return *std::exchange(call_, nullptr);
}

}  // namespace etcd
