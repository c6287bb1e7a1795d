#include "core/service/request/cursor_stream.h"

#include <string>
#include <string_view>
#include <utility>

#include "io/slice.h"
#include "io/work_list.h"

namespace service::inline lockstep_internal {

namespace {

// Cursors that have caught up take the same few steps after each entry. Those that are far behind rarely meet.
constexpr std::size_t kSharedStepsPerSlice = 32;

}  // namespace

void CursorStream::on_running() {
  const Method& method = context_.machine.schema().definition().methods[method_];
  call_->set_response_metadata(kCursorHeader, method.position_field);
  is_running_ = true;
  ++context_.shared_steps.cursor_count;
  if (method.is_long)
    long_ = std::make_unique<LongRead>(context_.long_reads, LongRequest{&method, {}, request_, caller_}, [this] { schedule(); });
  schedule();
}

void CursorStream::on_ended() {
  if (std::exchange(is_running_, false)) --context_.shared_steps.cursor_count;
  fetch_.reset();
  long_.reset();
  Sliced::unlink();
  context_.waiters.leave(*this);
  pool_.give_back(*this);
}

void CursorStream::schedule() {
  if (!Sliced::is_linked()) context_.slices.add(*this);
}

const Answer* CursorStream::take_step(bool may_share, std::optional<Answer>& own) {
  if (!may_share) {
    own = context_.read(method_, request_, caller_, fetch_);
    return own ? &*own : nullptr;
  }
  if (const SharedSteps::Step* const step = context_.shared_steps.find(context_.machine.applied(), {method_, request_, caller_})) {
    fetch_.reset();
    request_ = step->next_request;
    return &step->answer;
  }
  const std::string before = request_;
  own = context_.read(method_, request_, caller_, fetch_);
  if (own && !own->is(Answer::Kind::error)) context_.shared_steps.add({method_, before, caller_}, *own, request_);
  return own ? &*own : nullptr;
}

void CursorStream::run_slice() {
  if (long_ != nullptr) return send_long_answers();
  const bool has_company = context_.shared_steps.cursor_count > 1 && !context_.is_stopped && !context_.machine.is_within_entry();
  io::Slice slice = io::Slice::beside_others(context_.loop.budget(), context_.limits.cursor_slice_steps);
  for (std::size_t count = 0; slice.take(io::Work::call_begun); ++count) {
    if (!has_room()) return context_.waiters.leave(*this);
    std::optional<Answer> own;
    const Answer* const answer = take_step(has_company && count < kSharedStepsPerSlice, own);
    if (answer == nullptr) return;
    switch (answer->kind()) {
      case Answer::Kind::response: call_->send(answer->payload()); break;
      case Answer::Kind::skip: break;
      case Answer::Kind::wait: send_headers(); return context_.waiters.park(*this, Waiters::Kind::read, answer->payload());
      case Answer::Kind::error: return end(answer->status());
      case Answer::Kind::end: return end({});
    }
  }
  send_headers();  // it may go on skipping for a long time
  context_.waiters.leave(*this);
  schedule();
}

// A client that has the position cannot resume the stream, so it gets that only with the first message.
void CursorStream::send_long_answers() {
  io::Slice slice = io::Slice::beside_others(context_.loop.budget());
  for (; slice.take(io::Work::row_added); long_->pop()) {
    const Answer* const answer = long_->front();
    if (answer == nullptr) return;
    if (answer->is(Answer::Kind::error)) return end(context_.status_of_long(method_, *answer));
    if (answer->is(Answer::Kind::end)) return end({});
    if (!has_room()) return;
    if (long_->is_at_first()) call_->set_response_metadata(kPositionHeader, to_text(context_.position()));
    call_->send(answer->payload());
    context_.loop.budget().pay(io::Work::kilobyte, answer->payload().size() / 1024);
  }
  schedule();
}

}  // namespace service
