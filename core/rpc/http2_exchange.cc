#include "core/rpc/http2_exchange.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/release.h"
#include "core/base/text.h"
#include "core/rpc/connection.h"
#include "core/rpc/h2.h"
#include "core/rpc/http_router.h"
#include "core/rpc/http_syntax.h"
#include "core/rpc/response_headers.h"
#include "core/rpc/server_core.h"

namespace rpc::inline lockstep_internal {
namespace {

constexpr std::size_t kPageBytes = 1U << 10U;  // the approximate memory of an exchange without its request

}  // namespace

Http2Exchange::Http2Exchange(Connection& connection, std::int32_t stream_id, std::unique_ptr<Http2Request> request)
    : connection_(connection), request_(std::move(request)) {
  stream_id_ = stream_id;
}

Http2Exchange::~Http2Exchange() { ASSERT(stage_ == Stage::gone); }

void Http2Exchange::retire() { delete this; }

// --- the request ------------------------------------------------------------------------------------

void Http2Exchange::on_headers_end() {
  if (stage_ != Stage::begun) return;
  stage_ = Stage::body;
  request_->on_headers_end();
  if (request_->refusal()) return refuse(*request_->refusal());
  if (lacks_memory) refuse(connection_.refuse_page_for_memory());
}

// Bodies are limited in size, so the flow control window is reopened immediately.
void Http2Exchange::on_data(std::string_view bytes) {
  nghttp2_session_consume(&connection_.session(), stream_id_, bytes.size());
  if (stage_ != Stage::body) return;
  request_->on_data(bytes);
  if (request_->refusal()) return refuse(*request_->refusal());
  reserve_request_memory();
}

void Http2Exchange::on_half_close() {
  half_closed_ = true;
  if (stage_ != Stage::body) return;
  request_->on_end();
  if (request_->refusal()) return refuse(*request_->refusal());
  serve();
}

void Http2Exchange::mind_request() {
  if (stage_ != Stage::body || !reserve_request_memory()) return;
  connection_.core().world.clock.arm(timer_, connection_.core().world.clock.now() + connection_.core().options.http.body_timeout);
  if (!request_->take_continue()) return;
  const nghttp2_nv status = header(":status", "100");
  const int rv = nghttp2_submit_headers(&connection_.session(), NGHTTP2_FLAG_NONE, stream_id_, nullptr, &status, 1, nullptr);
  ASSERT(rv == 0);
}

bool Http2Exchange::reserve_request_memory() {
  UnfinishedRequests& unfinished = connection_.unfinished();
  const std::size_t bytes = kPageBytes + request_->size();
  if (bytes > std::max(kFreeHttpBytes, noted_bytes()) && !memory().has_room_for_request(noted_bytes(), bytes)) {
    refuse(connection_.refuse_page_for_memory());
    return false;
  }
  if (unfinished.note(*this, bytes)) return true;
  refuse(http_refusal(503, "incomplete requests on this connection exceed " + std::to_string(unfinished.bytes_max()) + " bytes"));
  return false;
}

void Http2Exchange::serve() {
  timer_.disarm();
  if (!reserve_request_memory()) return;
  if (connection_.has_too_much_output()) {
    stage_ = Stage::parked;
    connection_.park(*this);  // or its stream is being reset
    return;
  }
  stage_ = Stage::serving;
  connection_.core().pages.serve(*this, connection_.core().options.http_access, common_headers_);
  ASSERT(stage_ != Stage::serving || waiting_ != nullptr);  // a handler that holds the call must register for cancellation
}

std::string Http2Exchange::take_body() {
  ASSERT(stage_ == Stage::serving);
  std::string body = request_->take_body();
  connection_.unfinished().note(*this, kPageBytes + request_->size());
  return body;
}

io::MemoryLedger& Http2Exchange::memory() { return connection_.memory(); }

void Http2Exchange::set_backlog(HttpBacklog backlog) { connection_.change_backlog(backlog_, backlog); }

void Http2Exchange::unpark() {
  if (stage_ == Stage::parked) serve();
}

void Http2Exchange::on_gone() {
  stage_ = Stage::gone;
  timer_.disarm();
  connection_.unfinished().remove(*this);
  connection_.note_dequeued(io::MemoryUse::output, body_.size() - taken_);
  set_backlog({});
  taken_ = 0;
  base::release(body_);
  room_ = nullptr;
  CallCancelled* const handler = std::exchange(waiting_, nullptr);
  if (handler != nullptr) handler->on_cancelled();
}

// --- timeout ----------------------------------------------------------------------------------------

bool Http2Exchange::is_held_back() const { return stage_ != Stage::body || connection_.is_holding_back(); }

void Http2Exchange::on_overdue(base::Duration) { refuse(http_error(408, "408 Request Timeout")); }

void Http2Exchange::on_timer() {
  const base::Duration timeout = connection_.core().options.http.body_timeout;
  if (!is_held_back()) return on_overdue(timeout);
  connection_.core().world.clock.arm(timer_, connection_.core().world.clock.now() + timeout);  // restart the timeout
}

// --- the response -----------------------------------------------------------------------------------

void Http2Exchange::respond(HttpResponse response) {
  ASSERT(stage_ == Stage::serving);
  set_backlog({});
  connection_.limit_page(request_->request(), response);
  response.headers.insert(response.headers.begin(), common_headers_.begin(), common_headers_.end());
  answer(std::move(response));
}

void Http2Exchange::refuse(HttpResponse why) {
  add_access_headers(why, *this, connection_.core().options.http_access);
  answer(std::move(why));
}

void Http2Exchange::answer(HttpResponse response) {
  ASSERT(stage_ == Stage::body || stage_ == Stage::serving || stage_ == Stage::parked);
  stage_ = Stage::answered;
  waiting_ = nullptr;
  const bool has_body = !request_->is_head() && !response.body.empty();
  submit(response, false, has_body);
  if (has_body) {
    body_ = std::move(response.body);
    connection_.note_queued(io::MemoryUse::output, body_.size());
  }
  request_.reset();
  connection_.wake();
}

void Http2Exchange::submit(const HttpResponse& head, bool is_in_parts, bool has_body) {
  connection_.unfinished().remove(*this);
  timer_.disarm();
  std::vector<HttpHeader> headers = answer_headers_of(head, connection_.core().world.clock.wall_now(), is_in_parts);
  const std::string status = std::to_string(head.status);
  std::vector<nghttp2_nv> fields;
  fields.reserve(headers.size() + 1);
  fields.push_back(header(":status", status, Copy::both));
  for (HttpHeader& one : headers) {
    one.name = base::lower(one.name);
    fields.push_back(header(one.name, one.value, Copy::both));
  }
  nghttp2_data_provider body = data_provider();
  const int rv = nghttp2_submit_response(&connection_.session(), stream_id_, fields.data(), fields.size(), has_body ? &body : nullptr);
  ASSERT(rv == 0);
}

// --- streamed responses -----------------------------------------------------------------------------

void Http2Exchange::begin(HttpResponse head) {
  ASSERT(stage_ == Stage::serving);
  ASSERT(!request_->is_head());
  stage_ = Stage::sending;
  head.headers.insert(head.headers.begin(), common_headers_.begin(), common_headers_.end());
  submit(head, true, true);
  connection_.wake();
}

void Http2Exchange::send(std::string_view part) {
  ASSERT(stage_ == Stage::sending);
  if (taken_ > body_.size() / 2) body_.erase(0, std::exchange(taken_, 0));  // a client may never catch up
  body_.append(part);
  connection_.note_queued(io::MemoryUse::output, part.size());
  nghttp2_session_resume_data(&connection_.session(), stream_id_);  // refused when nothing was deferred: fine
  connection_.wake();
}

void Http2Exchange::end() {
  ASSERT(stage_ == Stage::sending);
  stage_ = Stage::answered;
  waiting_ = nullptr;
  room_ = nullptr;
  set_backlog({});
  request_.reset();
  nghttp2_session_resume_data(&connection_.session(), stream_id_);
  connection_.wake();
}

void Http2Exchange::want_room(HttpRoom& waiting) {
  ASSERT(stage_ == Stage::sending);
  room_ = &waiting;
  if (queued_bytes() > 0) return;
  connection_.ask_room(*this);
  connection_.wake();
}

void Http2Exchange::give_room() {
  if (stage_ == Stage::sending && room_ != nullptr && queued_bytes() == 0) std::exchange(room_, nullptr)->on_room();
}

ssize_t Http2Exchange::read_data(std::size_t length, std::uint32_t& flags) {
  const std::size_t count = std::min(length, body_.size() - taken_);
  if (count == 0 && stage_ == Stage::sending) return NGHTTP2_ERR_DEFERRED;
  flags |= NGHTTP2_DATA_FLAG_NO_COPY;
  if (stage_ != Stage::sending && count == body_.size() - taken_) flags |= NGHTTP2_DATA_FLAG_EOF;
  return static_cast<ssize_t>(count);
}

std::string_view Http2Exchange::front(std::size_t length) const { return std::string_view(body_).substr(taken_, length); }

void Http2Exchange::pop(std::size_t length) {
  taken_ += length;
  connection_.note_dequeued(io::MemoryUse::output, length);
  if (stage_ != Stage::sending || taken_ < body_.size()) return;
  base::release(body_);
  taken_ = 0;
  if (room_ != nullptr) connection_.ask_room(*this);
}

// --- the client -------------------------------------------------------------------------------------

std::string Http2Exchange::peer_text() const { return connection_.stream().peer_text(); }

std::string_view Http2Exchange::verified_identity() const { return connection_.stream().verified_identity(); }

std::uint64_t Http2Exchange::connection() const { return connection_.number; }

bool Http2Exchange::is_secure() const { return connection_.stream().is_secure(); }

}  // namespace rpc
