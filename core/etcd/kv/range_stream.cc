#include "core/etcd/kv/range_stream.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/base/release.h"
#include "core/etcd/kv/range_operation.h"
#include "core/node/parse.h"
#include "core/etcd/validation.h"
#include "core/base/proto_wire.h"

namespace etcd::inline lockstep_internal {

using etcdserverpb::RangeRequest;

namespace {

constexpr std::uint32_t kRangeResponse = 1;  // of etcdserverpb.RangeStreamResponse

// As etcd cuts: ten keys at first, then twice or half as many, so that messages come close to the largest request.
constexpr std::uint64_t kFirstChunkKeys = 10;

}  // namespace

std::optional<rpc::Status> validate_stream(const RangeRequest& request) {
  const bool is_in_key_order =
      request.sort_order() == RangeRequest::NONE ||
      (request.sort_order() == RangeRequest::ASCEND && request.sort_target() == RangeRequest::KEY);
  if (!is_in_key_order) {
    return rpc::Status{rpc::StatusCode::unimplemented, "RangeStream does not support custom sort orders"};
  }
  if (request.min_mod_revision() != 0 || request.max_mod_revision() != 0 || request.min_create_revision() != 0 ||
      request.max_create_revision() != 0) {
    return rpc::Status{rpc::StatusCode::unimplemented, "RangeStream does not support revision filters"};
  }
  return std::nullopt;
}

// --- before the first key ---------------------------------------------------------------------------

rpc::StreamReceiver* RangeStreamHandler::open(rpc::StreamCall& call) {
  const std::optional<ErrorId> refused = context_.is_learner ? ErrorId::not_supported_for_learner : node::check_gates(context_, call);
  if (refused) {
    call.finish(to_status(*refused));
    return nullptr;
  }
  RangeStreamOperation& operation = operations_.take(context_, queue_, operations_);
  operation.start(call);
  return &operation;
}

void RangeStreamOperation::start(rpc::StreamCall& call) {
  ASSERT(call_ == nullptr);
  ASSERT(!has_request_);
  call_ = &call;
}

void RangeStreamOperation::on_message(std::string_view message) {
  if (std::exchange(has_request_, true)) return;  // one request and no more; what else comes means nothing
  if (!node::parse(request_, message)) return finish(to_status(ErrorId::unmarshal_failed));
  if (const std::optional<ErrorId> refused = validate(request_)) return finish(to_status(*refused));
  if (const std::optional<rpc::Status> refused = validate_stream(request_)) return finish(*refused);
  if (const auto refused = context_.refused_by_standby(request_.serializable())) return finish(to_status(*refused));
  target_ = request_.sort_target();
  // What the first message holds in any case may be sorted as it is read, like a Range.
  const bool is_one_message = request_.limit() > 0 && static_cast<std::uint64_t>(request_.limit()) <= kFirstChunkKeys;
  if (!is_one_message) request_.set_sort_target(RangeRequest::KEY);
  if (request_.serializable() && !context_.callers.is_ahead(*call_)) return queue_.begin(*this);
  if (context_.is_stopped) return finish(to_status(ErrorId::stopped));  // since the gates
  begin_waiting();
}

void RangeStreamOperation::on_half_close() {
  if (!has_request_) finish(to_status(ErrorId::unmarshal_failed));
}

void RangeStreamOperation::on_read_allowed() { queue_.begin(*this); }
void RangeStreamOperation::on_read_refused(node::ErrorId why) { finish(to_status(why)); }

// --- sending ----------------------------------------------------------------------------------------

bool RangeStreamOperation::begin_scan() {
  std::expected<node::Credential, ErrorId> asker = context_.callers.identify(*call_);
  const Refusal forbidden = asker ? context_.callers.access_of(*asker).reads(request_.key(), request_.range_end()) : asker.error();
  if (forbidden) {
    finish(to_status(*forbidden));
    return false;
  }
  asker_ = std::move(*asker);
  scan_ = RangeScan();
  full_.clear();
  chunk_.clear();
  chunk_keys_ = 0;
  if (const Refusal refused = scan_.begin(context_.machine.store(), request_, context_.machine.store().current())) {
    finish(to_status(*refused));
    return false;
  }
  generation_ = context_.machine.generation();
  header_ = context_.machine.header();
  header_.revision = scan_.revision();
  chunk_keys_max_ = kFirstChunkKeys;
  return has_begun_ = true;
}

bool RangeStreamOperation::is_chunk_full() const {
  return chunk_keys_ >= chunk_keys_max_ || chunk_.size() >= context_.config.max_request_bytes;
}

void RangeStreamOperation::run_slice() {
  ASSERT(call_ != nullptr);
  if (!call_->has_room(context_.config.tuning.stream_queued_bytes_max)) return call_->want_room();  // on_room() goes on
  if (!has_begun_ && !begin_scan()) return;
  if (generation_ != context_.machine.generation()) {
    context_.world.observer.reached(base::Mark::range_lost_store);
    return finish(to_status(kStoreReplaced));
  }
  if (const Refusal refused = context_.callers.access_of(asker_).is_still_valid()) return finish(to_status(*refused));
  if (is_chunk_full()) set_chunk_aside();
  ScanBudget budget = slice_budget(context_.config.tuning);
  budget.rows = std::min(budget.rows, chunk_keys_max_ - chunk_keys_);
  budget.bytes = std::min<std::uint64_t>(budget.bytes, context_.config.max_request_bytes - chunk_.size());
  const std::uint64_t appended = scan_.appended();
  const base::Result<Refusal> refused = scan_.run(context_.machine.store(), request_, budget, chunk_, this);
  if (!refused) return on_disk_failed(refused.error());
  if (*refused) return on_overtaken(**refused);
  chunk_keys_ += scan_.appended() - appended;
  if (chunk_keys_ > 0 && !full_.empty()) {
    send(full_);
    full_.clear();
  }
  if (scan_.is_waiting()) return;  // on_row_there() goes on
  if (scan_.is_done()) return send_last();
  queue_.add(*this);
}

// Whoever named no revision wants the newest, which is always there, as long as he has nothing of an older one.
void RangeStreamOperation::on_overtaken(ErrorId why) {
  if (request_.revision() > 0 || has_sent_) return finish(to_status(why));
  context_.world.observer.reached(base::Mark::range_overtaken);
  has_begun_ = false;
  queue_.add(*this);
}

// Whether another key follows is not known yet: of the last ones the range may have thousands behind the limit, which only count.
void RangeStreamOperation::set_chunk_aside() {
  ASSERT(full_.empty());
  const std::uint64_t target = context_.config.max_request_bytes;
  if (chunk_.size() < target / 2) {
    chunk_keys_max_ = chunk_keys_ * 2;
  } else if (chunk_.size() > target * 2) {
    chunk_keys_max_ = std::max<std::uint64_t>(chunk_keys_ / 2, 1);
  }
  full_.swap(chunk_);
  chunk_keys_ = 0;
}

void RangeStreamOperation::send(std::string_view response) {
  std::string message;
  message.reserve(response.size() + 16);
  base::wire::append_message(message, kRangeResponse, response);
  has_sent_ = true;
  call_->send(message);
}

// There are few keys, so they are simply read once more, as the Range that they are.
bool RangeStreamOperation::sort_only_message() {
  RangeRequest request = request_;
  request.set_sort_target(target_);
  if (request.revision() <= 0) request.set_revision(to_signed(scan_.revision()));
  RangeScan sorted;
  std::string chunk;
  Refusal refused = sorted.begin(context_.machine.store(), request, context_.machine.store().current());
  if (!refused) {
    base::Result<Refusal> run = sorted.run(context_.machine.store(), request, ScanBudget::unlimited(), chunk);
    if (!run) {
      on_disk_failed(run.error());
      return false;
    }
    refused = *run;
  }
  if (refused) {
    on_overtaken(*refused);
    return false;
  }
  chunk_.swap(chunk);
  return true;
}

void RangeStreamOperation::send_last() {
  if (chunk_keys_ == 0) chunk_.swap(full_);  // nothing followed
  if (target_ != request_.sort_target() && !has_sent_ && !chunk_.empty() && !sort_only_message()) return;
  std::string response;
  append_header(response, header_);
  response.append(chunk_);
  scan_.append_totals(response);
  send(response);
  finish({});
}

// --- the end ----------------------------------------------------------------------------------------

void RangeStreamOperation::finish(const rpc::Status& status) {
  call_->finish(status);
  reset();
}

void RangeStreamOperation::on_disk_failed(const base::Error& error) {
  node::ReadFailure& failure = context_.failure;
  finish(to_status(ErrorId::stopped));
  failure.on_read_failed(error);
}

void RangeStreamOperation::on_cancelled() { reset(); }

void RangeStreamOperation::reset() {
  stop_waiting();
  node::Sliced::unlink();
  RowWait::unlink();
  call_ = nullptr;
  has_request_ = false;
  has_begun_ = false;
  has_sent_ = false;
  request_.Clear();
  scan_ = RangeScan();
  base::release(full_);
  base::release(chunk_);
  chunk_keys_ = 0;
  pool_.give_back(*this);
}

}  // namespace etcd
