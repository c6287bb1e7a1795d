#include "core/service/request/cursor_stream.h"

#include <string>
#include <string_view>

#include "io/slice.h"
#include "io/work_list.h"

namespace service::inline lockstep_internal {

void CursorStream::on_running() {
  call_->set_response_metadata(kCursorHeader, context_.machine.schema().definition().methods[method_].position_field);
  context_.slices.add(*this);
}

void CursorStream::on_ended() {
  Sliced::unlink();
  context_.waiters.leave(*this);
  pool_.give_back(*this);
}

void CursorStream::run_slice() {
  io::Slice slice = io::Slice::beside_others(context_.loop.budget(), context_.limits.cursor_slice_steps);
  while (slice.take(io::Work::call_begun)) {
    if (!has_room()) return context_.waiters.leave(*this);
    const Answer answer = context_.read(method_, request_, caller_);
    switch (answer.kind()) {
      case Answer::Kind::response: call_->send(answer.payload()); break;
      case Answer::Kind::skip: break;
      case Answer::Kind::wait: send_headers(); return context_.waiters.park(*this, Waiters::Kind::read, answer.payload());
      case Answer::Kind::error: return end(answer.status());
      case Answer::Kind::end: return end({});
    }
  }
  send_headers();  // it may go on skipping for a long time
  context_.waiters.leave(*this);
  context_.slices.add(*this);
}

}  // namespace service
