#include "core/service/request/stream.h"

#include <optional>
#include <utility>

#include "core/base/assert.h"
#include "core/base/release.h"

namespace service::inline lockstep_internal {

rpc::StreamReceiver* Stream::open(rpc::StreamCall& call, std::string caller, std::size_t method) {
  ASSERT(call_ == nullptr);
  call_ = &call;
  caller_ = std::move(caller);
  method_ = method;
  has_request_ = false;
  const std::optional<rpc::Status> refused = context_.held.hold(*this, call, caller_, 0);
  if (!refused) return this;
  end(*refused);
  return nullptr;
}

void Stream::on_message(std::string_view request) {
  if (std::exchange(has_request_, true)) return;  // as a unary call does
  if (const std::optional<rpc::Status> refused = context_.held.hold(*this, *call_, caller_, request.size())) return end(*refused);
  request_ = request;
  begin_waiting();
}

void Stream::on_half_close() {
  if (!has_request_) end(failure(rpc::StatusCode::invalid_argument, "the call has no request; send exactly one"));
}

// A member that lags may have an earlier version until now. A client that resumes its stream there must not fail for that.
void Stream::on_read_allowed() {
  const Method& method = context_.machine.schema().definition().methods[method_];
  const std::optional<rpc::Status> refused = context_.check_version(method);
  if (refused) return end(*refused);

  // After a restore, a cursor's old position would skip new rows, and a live query would go back.
  if (const std::string_view text = call_->metadata(kPositionHeader).value_or(""); !text.empty()) {
    const std::optional<Position> seen = parse_position(text);
    if (!seen) return end(invalid_position());
    if (context_.is_foreign(*seen)) return end(foreign_position());
    if (method.is_long) return end(long_stream_broken());
  }
  if (!method.is_long) call_->set_response_metadata(kPositionHeader, to_text(context_.position()));
  on_running();
}

bool Stream::has_room() {
  if (call_->has_room(context_.limits.unread_bytes_max)) return true;
  call_->want_room();
  return false;
}

rpc::StreamCall& Stream::release() {
  ASSERT(call_ != nullptr);
  stop_waiting();
  context_.held.release(*this);
  on_ended();
  base::release(request_);
  return *std::exchange(call_, nullptr);
}

}  // namespace service
