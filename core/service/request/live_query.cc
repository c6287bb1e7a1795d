#include "core/service/request/live_query.h"

#include <memory>
#include <utility>

#include "core/base/assert.h"
#include "io/slice.h"
#include "io/work_list.h"

namespace service::inline lockstep_internal {

// --- one stream -------------------------------------------------------------------------------------

void LiveStream::on_running() {
  const bool sees_caller = context_.machine.schema().definition().methods[method_].sees_caller;
  query_ = &LiveQuery::acquire(context_, queries_, {method_, sees_caller ? caller_ : "", std::move(request_)}, call_->connection());
  sent_.reset();
  query_->join(*this);
}

void LiveStream::on_ended() {
  base::ListNode<LiveStream>::unlink();
  if (query_ != nullptr) std::exchange(query_, nullptr)->release();
  pool_.give_back(*this);
}

void LiveStream::on_room() { query_->join(*this); }

bool LiveStream::offer(const rpc::SharedBytes& response, const base::Hash128& hash) {
  if (sent_ == hash) return true;
  if (!has_room()) return false;
  sent_ = hash;
  // Copying a small message is faster than sharing it.
  constexpr std::size_t kCopiedBytesMax = 1024;
  if (response->size() <= kCopiedBytesMax) call_->send(*response);
  else call_->send({}, response);
  context_.loop.budget().pay(io::Work::kilobyte, response->size() / 1024);
  return true;
}

// --- the query --------------------------------------------------------------------------------------

LiveQuery& LiveQuery::acquire(CallContext& context, LiveQueries& queries, LiveQueryKey key, std::uint64_t connection) {
  const LiveQueries::iterator found = queries.try_emplace(std::move(key), context, queries, connection).first;
  found->second.self_ = found;
  ++found->second.stream_count_;
  return found->second;
}

void LiveQuery::release() {
  ASSERT(stream_count_ > 0);
  if (--stream_count_ == 0 && !is_in_slice_) queries_.erase(self_);
}

void LiveQuery::join(LiveStream& stream) {
  joining_.push_back(stream);
  schedule_run();
}

void LiveQuery::schedule_run() {
  must_run_ = true;
  if (!is_in_slice_ && !Sliced::is_linked()) context_.slices.add(*this);
}

void LiveQuery::run_slice() {
  is_in_slice_ = true;
  if (due_.is_empty() && std::exchange(must_run_, false)) run_handler();
  io::Slice slice = io::Slice::beside_others(context_.loop.budget());
  while (!due_.is_empty() && slice.take(io::Work::row_added)) {
    LiveStream& stream = due_.pop_front();
    if (is_waiting_) {
      stream.send_headers();
      current_.push_back(stream);
    } else if (response_ == nullptr) {
      stream.end(error_);
    } else if (stream.offer(response_, *hash_)) {
      current_.push_back(stream);
    }
  }
  is_in_slice_ = false;
  if (stream_count_ == 0) {
    queries_.erase(self_);
    return;
  }
  if (due_.is_empty()) response_.reset();
  if (!due_.is_empty() || must_run_) context_.slices.add(*this);
}

void LiveQuery::run_handler() {
  if (joining_.is_empty() && current_.is_empty()) return context_.waiters.leave(*this);  // all are blocked
  const auto& [method, caller, request] = self_->first;
  std::string unchanged = request;
  const std::optional<Answer> result = context_.read(method, unchanged, caller, fetch_);
  if (!result) return;
  const Answer& answer = *result;
  context_.waiters.park(*this, Waiters::Kind::read, context_.machine.handlers().last_reads());
  is_waiting_ = answer.is(Answer::Kind::wait);
  if (is_waiting_) {
    hash_.reset();
    return due_.take_all(joining_);
  }
  const std::optional<base::Hash128> before = hash_;
  if (answer.is(Answer::Kind::response)) {
    response_ = std::make_shared<const std::string>(answer.payload());
    hash_ = base::hash128(*response_);
  } else {
    response_.reset();
    hash_.reset();
    error_ = answer.status();
  }
  due_.take_all(joining_);
  if (!hash_ || hash_ != before) due_.take_all(current_);
}

}  // namespace service
