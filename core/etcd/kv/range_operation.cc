#include "core/etcd/kv/range_operation.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/base/release.h"
#include "core/etcd/measures.h"
#include "core/etcd/request/timed_reads.h"
#include "storage/mvcc/overtaken.h"

namespace etcd::inline lockstep_internal {

using etcdserverpb::RangeRequest;

namespace {

constexpr std::size_t kSmallAnswerBytes = 256;  // enough for the usual one key and header, without reallocation
constexpr std::size_t kKeptAnswerBytes = 1024;  // a buffer up to this size stays for the next Range

// A read that a compaction has restarted gets larger slices, but none longer than about a millisecond.
ScanBudget slice_budget(const Tuning& tuning, unsigned begun_count) {
  const ScanBudget first = slice_budget(tuning);
  if (begun_count == 1) return first;
  constexpr ScanBudget kLargest{12'000, 180, 4U << 20U};
  const std::uint64_t factor = mvcc::overtaken_factor(begun_count);
  return {std::clamp(kLargest.keys, first.keys, first.keys * factor), std::clamp(kLargest.rows, first.rows, first.rows * factor),
          std::clamp(kLargest.bytes, first.bytes, first.bytes * factor)};
}

}  // namespace

ScanBudget slice_budget(const Tuning& tuning) { return {tuning.range_slice_keys, tuning.range_slice_rows, tuning.range_slice_bytes}; }

// --- reading ----------------------------------------------------------------------------------------

void RangeReading::start(rpc::UnaryCall& call, RangeRequest& request, base::Instant asked_at) {
  ASSERT(call_ == nullptr);
  ASSERT(begun_count_ == 0);
  call_ = &call;
  request_.Swap(&request);
  asked_at_ = asked_at;
  started_at_ = context_.world.clock.moment();
  is_answered_ = false;
  ++context_.machine.store().counts.ranges;
  call.on_cancel(*this);
  queue_.begin(*this);
}

// Authenticates the caller, writes the header, and sets up the scan.
Refusal RangeReading::begin() {
  std::expected<node::Credential, ErrorId> asker = context_.callers.identify(*call_);
  if (!asker) return asker.error();
  asker_ = std::move(*asker);
  if (const Refusal refused = context_.callers.access_of(asker_).reads(request_.key(), request_.range_end())) return refused;
  scan_ = RangeScan();
  if (const Refusal refused = scan_.begin(context_.machine.store(), request_, context_.machine.store().current())) return refused;
  Header header = context_.machine.header();
  header.revision = scan_.revision();
  context_.machine.off_loop().free(parts_);
  parts_bytes_ = 0;
  last_.clear();
  last_.reserve(kSmallAnswerBytes);
  generation_ = context_.machine.generation();
  if (rpc::CallSteps* const steps = call_->steps(); steps != nullptr && begun_count_ == 0) steps->read_began = context_.world.clock.now();
  ++begun_count_;
  append_header(last_, header);
  return std::nullopt;
}

void RangeReading::run_slice() {
  ASSERT(call_ != nullptr);
  if (is_large_ && !call_->may_build(parts_bytes_ + last_.size(), *this)) return;
  if (!read()) return finish();
  if (scan_.is_waiting()) return;  // on_row_there() resumes it
  if (!scan_.is_done()) return queue_next_slice();
  if (!is_large_ && parts_bytes_ + last_.size() > context_.config.tuning.small_answer_bytes && !may_begin_large())
    return;  // a few large values
  if (const Refusal refused = context_.callers.access_of(asker_).is_still_valid()) {
    refuse(*refused);
    return finish();
  }
  is_answered_ = true;
  if (rpc::CallSteps* const steps = call_->steps(); steps != nullptr) steps->keys = scan_.count();
  if (parts_.empty()) {
    call_->respond(last_);
  } else {
    parts_.push_back(std::move(last_));
    call_->respond(std::move(parts_));
  }
  finish();
}

void RangeReading::queue_next_slice() {
  if (is_large_ || may_begin_large()) queue_.add(*this);
}

// Reserves memory for a large response. If none is free, the read drops what it has, waits, and restarts.
bool RangeReading::may_begin_large() {
  is_large_ = true;
  if (call_->may_build(0, *this)) return true;
  begun_count_ = 0;
  parts_bytes_ = 0;
  context_.machine.off_loop().free(parts_);
  base::release(last_);
  return false;
}

// Appends what one slice finds.
bool RangeReading::read() {
  if (begun_count_ == 0) {
    if (const Refusal refused = begin()) return refuse(*refused);
  }
  if (generation_ != context_.machine.generation()) {
    context_.world.observer.reached(base::Mark::unary_range_lost_store);
    return refuse(kStoreReplaced);
  }
  start_part_if_full();
  const base::Result<Refusal> refused =
      scan_.run(context_.machine.store(), request_, slice_budget(context_.config.tuning, begun_count_), last_, this);
  if (!refused) {
    call_->fail(to_status(ErrorId::stopped));
    context_.failure.on_read_failed(refused.error());
    return false;
  }
  if (*refused) {
    // A compaction overtook the read. A request without a revision restarts at the current one, because etcd, which reads in one step,
    // never fails it as compacted.
    if (request_.revision() > 0) return refuse(**refused);
    const Refusal anew = begin();  // the caller may have lost its permission meanwhile
    return !anew || refuse(*anew);
  }
  if (scan_.is_done()) scan_.append_totals(last_);
  // Fail as soon as the response is too large, before it fills the memory.
  const std::size_t size = parts_bytes_ + last_.size();
  if (size <= rpc::kSendBytesMax) return true;
  call_->fail(rpc::too_large_to_send(size));
  return false;
}

// Begins another part when the last one is large enough.
void RangeReading::start_part_if_full() {
  const std::uint64_t part_bytes = context_.config.tuning.range_part_bytes;
  if (last_.size() < part_bytes) return;
  parts_bytes_ += last_.size();
  parts_.push_back(std::exchange(last_, {}));
  last_.reserve(part_bytes + part_bytes / 4);  // a slice may overshoot
}

bool RangeReading::refuse(ErrorId why) {
  call_->fail(to_status(why));
  return false;
}

void RangeReading::on_cancelled() { finish(); }

void RangeReading::finish() {
  context_.world.observer.measures().add(is_answered_ ? measure::kRange : measure::kFailedRange,
                                         context_.world.clock.moment() - started_at_);
  note_read(context_, TimedRead::range, is_answered_, asked_at_);
  node::Sliced::unlink();
  RowWait::unlink();
  call_ = nullptr;
  scan_ = RangeScan();
  begun_count_ = 0;
  is_large_ = false;
  context_.machine.off_loop().free(parts_);
  parts_bytes_ = 0;
  last_.capacity() > kKeptAnswerBytes ? base::release(last_) : last_.clear();
  pool_.give_back(*this);
}

// --- after a read index -----------------------------------------------------------------------------

void RangeOperation::start(rpc::UnaryCall& call, RangeRequest& request) {
  request_.Swap(&request);
  asked_at_ = context_.world.clock.now();
  wait(call);
}

void RangeOperation::abandoned() {
  note_read(context_, TimedRead::range, false, asked_at_);
  pool_.give_back(*this);
}

void RangeOperation::answer(rpc::UnaryCall& call) {
  reader_.answer(call, request_, asked_at_);
  pool_.give_back(*this);
}

}  // namespace etcd
