#include "core/etcd/kv/txn_operation.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/etcd/errors.h"
#include "core/etcd/request/timed_reads.h"
#include "storage/mvcc/overtaken.h"

namespace etcd::inline lockstep_internal {

void TxnRead::start(rpc::UnaryCall& call, etcdserverpb::TxnRequest& request) {
  ASSERT(call_ == nullptr);
  call_ = &call;
  request_.Swap(&request);
  begun_count_ = 0;
  asked_at_ = context_.world.clock.now();
  is_answered_ = false;
  is_large_ = false;
  call.on_cancel(*this);
  queue_.begin(*this);
}

void TxnRead::begin() {
  StateMachine& machine = context_.machine;
  generation_ = machine.generation();
  pinned_ = machine.store().current();
  compacted_ = machine.store().compacted();
  if (rpc::CallSteps* const steps = call_->steps(); steps != nullptr && begun_count_ == 0) steps->read_began = context_.world.clock.now();
  if (begun_count_ > 0) context_.world.observer.reached(base::Mark::txn_overtaken);
  ++begun_count_;
  response_.clear();
  run_.emplace(machine.store(), machine.leases(), request_, machine.header(), &response_, pinned_,
               ResponseLimit{read_response_bytes_max(context_.config), true});
}

Refusal TxnRead::identify_caller() {
  std::expected<node::Credential, ErrorId> asker = context_.callers.identify(*call_);
  if (!asker) return asker.error();
  asker_ = std::move(*asker);
  if (!context_.callers.access_of(*asker_).is_free()) check_.emplace(request_);
  return {};
}

bool TxnRead::is_allowed(const io::Slice& slice) {
  Refusal refused = asker_ ? Refusal() : identify_caller();
  if (!refused) {
    const Access access = context_.callers.access_of(*asker_);
    refused = access.is_still_valid();
    if (!refused && check_) refused = check_->run(access, slice, context_.loop.budget());
    if (!refused && check_ && check_->is_done()) check_.reset();
  }
  if (refused) call_->fail(to_status(*refused));
  return !refused;
}

// Returns false once the call has received its response.
bool TxnRead::execute_slice(const io::Slice& slice) {
  if (generation_ != context_.machine.generation()) {
    context_.world.observer.reached(base::Mark::txn_lost_store);
    call_->fail(to_status(kStoreReplaced));
    return false;
  }
  if (pinned_ < context_.machine.store().compacted()) begin();
  const base::Result<Refusal> refused = run_->run(slice);
  if (!refused) {
    call_->fail(to_status(ErrorId::stopped));
    context_.failure.on_read_failed(refused.error());
    return false;
  }
  if (*refused) {
    // After a compaction the whole transaction restarts, because its conditions may now choose another branch.
    const bool is_overtaken = compacted_ != context_.machine.store().compacted();
    if (is_overtaken) begin();
    else call_->fail(to_status(**refused));
    return is_overtaken;
  }
  if (!has_first_memory() || !run_->is_done()) return true;
  is_answered_ = true;
  std::vector<std::string> parts = response_.take();
  if (parts.size() == 1) call_->respond(parts.front());
  else call_->respond(std::move(parts));
  return false;
}

// A large response that has to wait for its first memory holds nothing meanwhile, and begins again.
bool TxnRead::has_first_memory() {
  const bool is_small = response_.size() <= context_.config.tuning.limits.txn_unreserved_bytes;
  if (is_small || std::exchange(is_large_, true) || call_->may_build(0, *this)) return true;
  begun_count_ = 0;
  run_.reset();
  response_.clear();
  return false;
}

void TxnRead::run_slice() {
  ASSERT(call_ != nullptr);
  if (is_large_ && !call_->may_build(response_.size(), *this)) return;
  const io::Slice slice(context_.loop.budget(), context_.config.tuning.slice_steps_max, mvcc::overtaken_shares(std::max(begun_count_, 1U)));
  if (!is_allowed(slice)) return finish();
  if (check_) return queue_.add(*this);
  if (begun_count_ == 0) begin();
  if (!execute_slice(slice)) return finish();
  // Reserve this slice's memory before other reads run. If the reservation fails, on_memory() resumes the read.
  if (run_ && (!is_large_ || call_->may_build(response_.size(), *this))) queue_.add(*this);
}

void TxnRead::finish() {
  note_read(context_, TimedRead::txn, is_answered_, asked_at_);
  node::Sliced::unlink();
  call_ = nullptr;
  run_.reset();
  check_.reset();
  asker_.reset();
  std::vector<std::string> parts = response_.take();
  context_.machine.off_loop().free(parts);
  pool_.give_back(*this);
}

void TxnOperation::start(rpc::UnaryCall& call, etcdserverpb::TxnRequest& request) {
  request_.Swap(&request);
  wait(call);
}

void TxnOperation::answer(rpc::UnaryCall& call) {
  reader_.answer(call, request_);
  pool_.give_back(*this);
}

}  // namespace etcd
