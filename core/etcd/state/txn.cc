#include "core/etcd/state/txn.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "core/base/proto_wire.h"
#include "core/base/varint.h"
#include "core/etcd/errors.h"
#include "core/etcd/state/range.h"
#include "core/etcd/validation.h"
#include "io/work_list.h"

namespace etcd::inline lockstep_internal {

using etcdserverpb::RequestOp;
using etcdserverpb::TxnRequest;

namespace {

constexpr std::uint32_t kSucceeded = 2;  // etcdserverpb.TxnResponse
constexpr std::uint32_t kResponses = 3;  // etcdserverpb.TxnResponse

template <typename Test>
bool all_operations(const TxnRequest& request, Test&& test) {
  return std::all_of(request.success().begin(), request.success().end(), test) &&
         std::all_of(request.failure().begin(), request.failure().end(), test);
}

}  // namespace

bool is_read_only(const TxnRequest& request) {
  return all_operations(request, [](const RequestOp& operation) { return operation.has_request_range(); });
}

bool is_serializable(const TxnRequest& request) {
  ASSERT(is_read_only(request));
  return all_operations(request, [](const RequestOp& operation) { return operation.request_range().serializable(); });
}

// --- the walk through the tree --------------------------------------------------------------------------

TxnRun::TxnRun(mvcc::Store& store, const Leases& leases, const TxnRequest& request, const Header& header, ResponseParts* response,
               std::optional<mvcc::Revision> pinned, ResponseLimit limit)
    : store_(store), leases_(leases), request_(request), header_(header), response_(response), pinned_(pinned), limit_(limit) {
  begin(Stage::choosing);
}

void TxnRun::begin(Stage stage) {
  stage_ = stage;
  next_choice_ = 0;
  if (stage == Stage::executing && response_ != nullptr) header_gap_ = response_->leave_gap();
  enter(request_);
}

void TxnRun::enter(const TxnRequest& request) {
  Level& level = levels_.emplace_back();
  level.request = &request;
  if (stage_ == Stage::choosing) return;
  ASSERT(next_choice_ < choices_.size());
  const bool succeeded = choices_[next_choice_++];
  level.branch = succeeded ? &request.success() : &request.failure();
  level.gap = gap_;
  if (stage_ == Stage::executing && response_ != nullptr) base::wire::append_int64(response_->out(), kSucceeded, succeeded ? 1 : 0);
}

void TxnRun::end_stage() {
  ASSERT(stage_ == Stage::choosing || next_choice_ == choices_.size());
  switch (stage_) {
    case Stage::choosing: return begin(Stage::checking);
    case Stage::checking: return begin(Stage::executing);  // checked before any change, so a Range cannot name the new revision
    case Stage::executing: break;
    case Stage::done: ASSERT(false && "nothing is left to do"); break;
  }
  if (response_ != nullptr) {
    header_.revision = visible_revision();
    std::string header;
    append_header(header, header_);
    response_->fill(header_gap_, std::move(header));
  }
  if (executed_ > 1) ++store_.counts.transactions;
  stage_ = Stage::done;
}

base::Result<Refusal> TxnRun::run(const io::Slice& slice) {
  ASSERT(!is_done());
  ASSERT(!pinned_ || *pinned_ >= store_.compacted());
  do {
    base::Result<Refusal> refused = step(slice);
    if (!refused || *refused) return refused;
  } while (!is_done() && !slice.is_over());
  return Refusal();
}

base::Result<Refusal> TxnRun::step(const io::Slice& slice) {
  if (levels_.empty()) {
    end_stage();
    return Refusal();
  }
  Level& level = levels_.back();
  if (level.branch == nullptr) {
    if (base::Status chosen = choose(level, slice); !chosen) return base::fail(chosen.error());
    return Refusal();
  }
  if (level.next == level.branch->size()) {
    const ResponseParts::Gap gap = level.gap;
    levels_.pop_back();
    if (stage_ == Stage::executing && !levels_.empty()) fill_gap(gap, RequestOp::kRequestTxn);
    return Refusal();
  }
  const RequestOp& operation = (*level.branch)[level.next];
  if (operation.has_request_txn()) {
    ++level.next;
    if (stage_ == Stage::executing) {
      leave_gap();
      if (response_ != nullptr) append_header(response_->out(), Header());  // a nested header lacks even the revision
    }
    enter(operation.request_txn());
    return Refusal();
  }
  if (stage_ == Stage::choosing) {
    store_.budget().pay(io::Work::key_seen);  // the cost of skipping it
    ++level.next;
    return Refusal();
  }
  if (!has_begun_) store_.budget().pay(io::Work::operation);
  if (stage_ == Stage::checking) {
    ++level.next;
    return check(operation);
  }
  const base::Result<bool> done = execute(operation, slice);
  if (!done) return base::fail(done.error());
  if (refused_) return refused_;
  if (*done) ++level.next;
  return check_limit();
}

// A step adds at most one slice of data, so the limit is exceeded only slightly.
Refusal TxnRun::check_limit() {
  const std::uint64_t built = response_ == nullptr ? 0 : response_->size();
  const std::uint64_t bytes = std::max(limit_.is_enforced ? counted_bytes_ : built, scan_.held_bytes_peak());
  if (bytes > limit_.bytes_max) {
    if (limit_.is_enforced) return ErrorId::response_too_large;
    std::exchange(response_, nullptr)->drop();
    deletion_.forget_response();
    scan_ = RangeScan();
  }
  if (scan_.is_done()) scan_ = RangeScan();
  return std::nullopt;
}

// --- conditions and checks ------------------------------------------------------------------------------

base::Status TxnRun::choose(Level& level, const io::Slice& slice) {
  bool succeeded = true;
  if (level.next < level.request->compare_size()) {
    const base::Result<std::optional<bool>> one = comparison_.run(store_, level.request->compare(level.next), visible_revision(), slice);
    if (!one) return base::fail(one.error());
    if (!*one) return {};
    succeeded = **one;
    if (succeeded && ++level.next < level.request->compare_size()) return {};
  }
  choices_.push_back(succeeded);
  level.branch = succeeded ? &level.request->success() : &level.request->failure();
  level.next = 0;
  return {};
}

Refusal TxnRun::check(const RequestOp& operation) const {
  switch (operation.request_case()) {
    case RequestOp::kRequestRange:
      if (const Refusal invalid = validate(operation.request_range())) return invalid;
      return check_range(store_, operation.request_range(), visible_revision());
    case RequestOp::kRequestPut: return check_put(store_, leases_, operation.request_put());
    case RequestOp::kRequestDeleteRange: return std::nullopt;
    case RequestOp::kRequestTxn:
    case RequestOp::REQUEST_NOT_SET: break;
  }
  return ErrorId::key_not_found;  // as txn_validation.h refuses it; only a faulty member proposes this
}

// --- operations -----------------------------------------------------------------------------------------

// Headers inside a transaction hold the revision at most.
base::Result<bool> TxnRun::execute(const RequestOp& operation, const io::Slice& slice) {
  const bool begins = !std::exchange(has_begun_, true);
  if (begins) {
    leave_gap();
    ++executed_;
    if (operation.has_request_range()) ++store_.counts.ranges;
  }
  base::Result<bool> done = true;
  switch (operation.request_case()) {
    case RequestOp::kRequestRange: done = execute(operation.request_range(), slice); break;
    case RequestOp::kRequestPut: {
      if (base::Status counted = count_previous(operation.request_put()); !counted) return base::fail(counted.error());
      std::string* const out = response_ == nullptr ? nullptr : &response_->out();
      const base::Result<Refusal> refused = put(store_, operation.request_put(), Header(), out);
      if (!refused) return base::fail(refused.error());
      refused_ = *refused;
      break;
    }
    case RequestOp::kRequestDeleteRange:
      if (begins) deletion_.begin(operation.request_delete_range(), Header(), response_, limit_.is_enforced);
      counted_bytes_ -= deletion_.previous_bytes();
      done = deletion_.run(store_, operation.request_delete_range(), slice);
      counted_bytes_ += deletion_.previous_bytes();
      break;
    case RequestOp::kRequestTxn:
    case RequestOp::REQUEST_NOT_SET: ASSERT(false && "refused by check()");
  }
  if (!done || !*done || refused_) return done;
  has_begun_ = false;
  fill_gap(gap_, operation.request_case());
  return done;
}

base::Result<bool> TxnRun::execute(const etcdserverpb::RangeRequest& request, const io::Slice& slice) {
  if (response_ == nullptr && (!limit_.is_enforced || request.count_only())) return true;
  std::string unsent;
  std::string& out = response_ == nullptr ? unsent : response_->out();
  if (scan_.is_done()) {
    refused_ = scan_.begin(store_, request, visible_revision());
    if (refused_) return false;
    Header header;
    header.revision = scan_.revision();
    append_header(out, header);
  }
  const std::size_t size_before = out.size();
  const base::Result<Refusal> refused = scan_.run(store_, request, scan_budget(slice), out);
  if (!refused) return base::fail(refused.error());
  refused_ = *refused;
  counted_bytes_ += out.size() - size_before;
  if (refused_ || !scan_.is_done()) return false;
  scan_.append_totals(out);
  return true;
}

base::Status TxnRun::count_previous(const etcdserverpb::PutRequest& request) {
  if (!limit_.is_enforced || (!request.prev_kv() && !request.ignore_value())) return {};
  const std::optional<mvcc::KeyVersion> found = store_.find(request.key(), visible_revision());
  if (!found) return {};
  const base::Result<std::string_view> record = store_.read(*found);
  if (!record) return base::fail(record.error());
  store_.budget().pay(io::Work::kilobyte, record->size() / 1024);
  counted_bytes_ += record->size();
  return {};
}

// Reserves space to wrap the result in a ResponseOp, whose fields have the same numbers as those of RequestOp.
void TxnRun::leave_gap() {
  if (response_ != nullptr) gap_ = response_->leave_gap();
}

void TxnRun::fill_gap(const ResponseParts::Gap& gap, int field) {
  static_assert(static_cast<int>(RequestOp::kRequestRange) == static_cast<int>(etcdserverpb::ResponseOp::kResponseRange));
  static_assert(static_cast<int>(RequestOp::kRequestPut) == static_cast<int>(etcdserverpb::ResponseOp::kResponsePut));
  static_assert(static_cast<int>(RequestOp::kRequestDeleteRange) == static_cast<int>(etcdserverpb::ResponseOp::kResponseDeleteRange));
  static_assert(static_cast<int>(RequestOp::kRequestTxn) == static_cast<int>(etcdserverpb::ResponseOp::kResponseTxn));
  if (response_ == nullptr) return;
  const std::size_t size = response_->size_behind(gap);
  std::string prefix;
  base::append_varint(prefix, base::wire::tag(static_cast<std::uint32_t>(field), base::wire::kBytes));
  base::append_varint(prefix, size);
  std::string text;
  base::append_varint(text, base::wire::tag(kResponses, base::wire::kBytes));
  base::append_varint(text, prefix.size() + size);
  response_->fill(gap, text + prefix);
}

}  // namespace etcd
