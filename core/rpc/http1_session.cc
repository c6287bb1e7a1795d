#include "core/rpc/http1_session.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/release.h"
#include "core/rpc/connection.h"
#include "core/rpc/http_router.h"
#include "core/rpc/server_core.h"
#include "io/slice.h"
#include "io/work_list.h"

namespace rpc::inline lockstep_internal {
namespace {

constexpr int kRequestsPerTurn = 16;
constexpr std::size_t kPassedBytes = 4U << 10U;      // to a tunnel at once
constexpr std::size_t kOutputBytesMax = 64U << 10U;  // beyond it the next request waits

}  // namespace

Http1Session::Http1Session(ServerCore& core, Connection& connection, io::Stream& stream)
    : core_(core), connection_(connection), stream_(stream), parser_(core.options.http), since_(core.world.clock.now()) {}

Http1Session::~Http1Session() { ASSERT(!is_serving_); }

// --- input ------------------------------------------------------------------------------------------

void Http1Session::receive(std::string_view bytes) {
  if (is_over_) return;
  const bool waits_for_turn = !input_.empty();  // read in the same turn, before the reading was paused
  input_.append(bytes);
  if (!waits_for_turn) serve();
  count_request(true);
}

std::size_t Http1Session::read_bytes_max() const {
  return kFreeHttpBytes + (tunnel_ != nullptr ? tunnel_->unfinished_bytes() : parser_.body_bytes_left());
}

void Http1Session::on_end() {
  is_ended_ = true;
  serve();
}

bool Http1Session::may_serve() const {
  return !is_serving_ && !is_over_ && !input_.empty() && output_.size() <= std::min(kOutputBytesMax, connection_.memory().stream_bytes_max());
}

void Http1Session::serve() {
  if (tunnel_ != nullptr) return pass_on();
  std::string_view rest = input_;
  for (int count = 0; count < kRequestsPerTurn && may_serve() && !rest.empty(); ++count) {
    if (count > 0 && core_.world.loop.budget().is_spent()) break;  // many connections may have requests in this turn
    parser_.feed(rest);
    if (parser_.is_refused()) {
      refuse(parser_.refusal());
    } else if (parser_.is_done()) {
      dispatch();
    } else if (parser_.take_continue()) {
      output_.append(kHttp1Continue);
    }
  }
  if (is_over_) rest = {};
  input_.erase(0, input_.size() - rest.size());
  if (input_.empty()) base::release(input_);
  if (is_ended_ && is_serving_ && does_end_with_client_) on_gone();
  note_phase();
  if (tunnel_ != nullptr) pass_on();
}

// What is left waits for the next turn, and nothing more is read until then.
void Http1Session::pass_on() {
  const io::Slice slice = io::Slice::beside_others(core_.world.loop.budget());
  std::size_t passed = 0;
  while (tunnel_ != nullptr && passed < input_.size() && (passed == 0 || !slice.is_over())) {
    const std::string piece = input_.substr(passed, kPassedBytes);
    passed += piece.size();
    tunnel_->on_bytes(piece);
  }
  input_.erase(0, passed);
  if (tunnel_ == nullptr) return base::release(input_);  // nobody wants the rest
  if (input_.empty()) base::release(input_);
  if (is_ended_ && input_.empty() && !std::exchange(is_end_told_, true)) tunnel_->on_end();
}

// The handler may answer at once, and then the request is gone.
void Http1Session::dispatch() {
  is_serving_ = true;
  waiting_ = nullptr;
  does_end_with_client_ = false;
  core_.world.loop.budget().pay(io::Work::call_begun);
  core_.pages.serve(*this, core_.options.http_access, common_headers_);
  ASSERT(!is_serving_ || waiting_ != nullptr);
}

void Http1Session::on_gone() {
  is_over_ = true;
  room_ = nullptr;
  tunnel_ = nullptr;
  in_parts_.reset();
  set_backlog({});
  connection_.unfinished().remove(*this);
  if (!std::exchange(is_serving_, false)) return;
  std::exchange(waiting_, nullptr)->on_cancelled();
}

// --- memory -----------------------------------------------------------------------------------------

io::MemoryLedger& Http1Session::memory() { return connection_.memory(); }

void Http1Session::set_backlog(HttpBacklog backlog) { connection_.change_backlog(backlog_, backlog); }

std::string Http1Session::take_body() {
  ASSERT(is_serving_);
  connection_.unfinished().remove(*this);  // the next flush counts the rest of the request
  connection_.wake();
  return parser_.take_body();
}

// Whether a request, or a message of the tunnel, is incomplete.
bool Http1Session::is_receiving() const {
  return tunnel_ != nullptr ? tunnel_->unfinished_bytes() > 0 : !is_serving_ && !is_over_ && !parser_.is_idle();
}

// Requires: not inside serve().
void Http1Session::count_request(bool has_progressed) {
  UnfinishedRequests& unfinished = connection_.unfinished();
  if (is_over_ && !is_serving_) {
    parser_.discard();
    base::release(input_);
    return unfinished.remove(*this);
  }
  const std::size_t bytes = input_.size() + parser_.held_bytes() + (tunnel_ != nullptr ? tunnel_->unfinished_bytes() : 0);
  if (bytes <= kFreeHttpBytes) return unfinished.remove(*this);
  if (bytes == noted_bytes() && !has_progressed) return;
  if (bytes <= noted_bytes() || !is_receiving() || memory().has_room_for_request(noted_bytes(), bytes)) {
    unfinished.note(*this, bytes);  // true, since it is the only one of its connection
    return;
  }
  const HttpResponse refusal = connection_.refuse_page_for_memory();
  tunnel_ != nullptr ? tunnel_->on_message_refused() : refuse(refusal);
  ASSERT(is_over_);
  count_request(false);
}

void Http1Session::on_overdue(base::Duration /*timeout*/) {
  tunnel_ != nullptr ? tunnel_->on_message_refused() : refuse(http_error(408, "408 Request Timeout"));
  connection_.wake();
}

// --- output -----------------------------------------------------------------------------------------

void Http1Session::on_next_turn() {
  if (room_ != nullptr && output_.empty()) std::exchange(room_, nullptr)->on_room();
  serve();
}

void Http1Session::respond(HttpResponse response) {
  ASSERT(is_serving_);
  ASSERT(!in_parts_);
  connection_.limit_page(parser_.request(), response);
  response.headers.insert(response.headers.begin(), common_headers_.begin(), common_headers_.end());
  answer(response, parser_.keeps_alive() && !is_draining_);
  end_request();
}

void Http1Session::end_request() {
  is_serving_ = false;
  waiting_ = nullptr;
  room_ = nullptr;
  tunnel_ = nullptr;
  in_parts_.reset();
  set_backlog({});
  parser_.reset();
  ++request_number_;
  connection_.wake();
}

void Http1Session::begin(HttpResponse head) {
  ASSERT(is_serving_);
  ASSERT(!in_parts_);
  const bool is_1_1 = parser_.request().is_1_1;
  in_parts_ = Http1Form{is_1_1, false, is_1_1 && parser_.keeps_alive() && !is_draining_, true};
  head.headers.insert(head.headers.begin(), common_headers_.begin(), common_headers_.end());
  append_http1(output_, head, *in_parts_, core_.world.clock.wall_now());
  connection_.wake();
}

bool Http1Session::upgrade(const std::vector<HttpHeader>& headers, HttpTunnel& tunnel) {
  ASSERT(is_serving_);
  ASSERT(!in_parts_);
  if (!parser_.request().is_1_1) return false;
  output_ += "HTTP/1.1 101 Switching Protocols\r\n";
  for (const HttpHeader& one : headers) output_.append(one.name).append(": ").append(one.value).append("\r\n");
  output_ += "\r\n";
  tunnel_ = &tunnel;
  connection_.wake();
  return true;
}

void Http1Session::send(std::string_view part) {
  ASSERT(in_parts_ || tunnel_ != nullptr);
  if (tunnel_ != nullptr) {
    output_.append(part);
  } else if (part_bytes_left_ == 0) {
    append_part(output_, part, *in_parts_);
  } else {
    ASSERT(part.size() <= part_bytes_left_);
    output_.append(part);
    part_bytes_left_ -= part.size();
    if (part_bytes_left_ == 0) append_part_end(output_, *in_parts_);
  }
  connection_.wake();
}

void Http1Session::begin_part(std::size_t size) {
  ASSERT(in_parts_);
  ASSERT(part_bytes_left_ == 0);
  part_bytes_left_ = size;
  append_part_begin(output_, size, *in_parts_);
}

void Http1Session::end() {
  ASSERT(in_parts_ || tunnel_ != nullptr);
  ASSERT(part_bytes_left_ == 0);
  if (in_parts_) append_last_part(output_, *in_parts_);
  is_over_ = !in_parts_ || !in_parts_->stays_open || is_draining_;
  end_request();
}

void Http1Session::want_room(HttpRoom& waiting) {
  ASSERT(in_parts_ || tunnel_ != nullptr);
  room_ = &waiting;
  connection_.wake();
}

std::uint64_t Http1Session::connection() const { return connection_.number; }

void Http1Session::refuse(HttpResponse why) {
  ASSERT(!is_serving_);
  add_access_headers(why, *this, core_.options.http_access);
  answer(why, false);
}

void Http1Session::answer(const HttpResponse& response, bool stays_open) {
  const bool is_request = parser_.is_done();
  const Http1Form form{!is_request || parser_.request().is_1_1, is_request && parser_.request().method == "HEAD", stays_open};
  append_http1(output_, response, form, core_.world.clock.wall_now());
  is_over_ = !stays_open;
}

void Http1Session::drain(bool awaits_request) {
  is_draining_ = true;
  if (!is_serving_ && !awaits_request) is_over_ = true;  // whatever has come of a request has had no effect
}

Http1Session::Flushed Http1Session::flush() {
  count_request(false);
  if (!output_.empty()) {
    const std::size_t count = stream_.write(base::as_bytes(output_));
    if (count > 0) since_ = core_.world.clock.now();
    written_bytes_ += count;
    output_.erase(0, count);
    if (output_.empty()) base::release(output_);
  }
  note_phase();
  const bool is_blocked = !output_.empty();
  stream_.pause_reading(is_blocked || !input_.empty());
  if (!is_blocked && room_ != nullptr) return Flushed::more;
  if (!is_blocked && tunnel_ != nullptr && !input_.empty()) return Flushed::more;
  if (is_blocked || is_serving_) return Flushed::waiting;
  if (is_over_ || (is_ended_ && input_.empty())) return Flushed::over;
  return input_.empty() ? Flushed::waiting : Flushed::more;
}

// --- patience ---------------------------------------------------------------------------------------

Http1Session::Phase Http1Session::phase() const {
  if (!output_.empty()) return Phase::answering;
  if (is_serving_) return Phase::serving;
  if (parser_.is_idle()) return Phase::idle;
  return parser_.is_in_head() ? Phase::head : Phase::body;
}

void Http1Session::note_phase() {
  if (phase() == phase_ && request_number_ == phase_request_) return;
  phase_ = phase();
  phase_request_ = request_number_;
  since_ = core_.world.clock.now();
}

std::optional<base::Instant> Http1Session::deadline() const {
  const HttpLimits& limits = core_.options.http;
  switch (phase_) {
    case Phase::idle: return since_ + limits.idle_timeout;
    case Phase::head: return since_ + limits.head_timeout;
    case Phase::body: return since_ + limits.body_timeout;
    case Phase::answering: return since_ + limits.answer_timeout;
    case Phase::serving: return std::nullopt;  // its handler knows how long that takes
  }
  ASSERT(false && "no other phase");
  return std::nullopt;
}

bool Http1Session::on_deadline() {
  if (phase_ != Phase::head && phase_ != Phase::body) return false;
  refuse(http_error(408, "408 Request Timeout"));
  return true;
}

}  // namespace rpc
