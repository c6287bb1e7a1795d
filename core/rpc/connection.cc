#include "core/rpc/connection.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/mark.h"
#include "core/base/release.h"
#include "core/rpc/http2_exchange.h"
#include "core/rpc/protocol.h"
#include "core/rpc/server_core.h"
#include "io/slice.h"
#include "io/work_list.h"

namespace rpc::inline lockstep_internal {
namespace {

// Frames that a blocked connection may have waiting inside the session: answers without a body, resets, acks.
constexpr std::size_t kWaitingFramesMax = 10'000;
constexpr std::size_t kWaitingFramesMin = 256;  // the same when memory is short
// What the ledger counts for an open stream, and for its headers. The first streams and usual headers are free.
constexpr std::size_t kExchangeBytes = 2U << 10U;
constexpr std::size_t kFreeHeaderBytes = 2U << 10U;
constexpr std::size_t kKeptHeaderBytesMax = 6 * kMetadataBytesMax;  // metadata, and five headers that a call keeps apart
constexpr std::size_t kWriteBytesMin = 16U << 10U;  // about one frame
constexpr std::size_t kFeedBytes = 4U << 10U;       // of small requests a hundred
constexpr base::Duration kLingerTime = std::chrono::seconds(1);
constexpr std::string_view kDrainPing = "draining";  // eight bytes, as a PING carries
constexpr std::string_view kKeepalivePing = "keepaliv";

// What a frame to a caller says that he has done wrong; NGHTTP2_NO_ERROR: nothing. A call may also be refused, or not be wanted any more.
std::uint32_t fault_told_by(const nghttp2_frame& frame) {
  if (frame.hd.type == NGHTTP2_GOAWAY) return frame.goaway.error_code;
  if (frame.hd.type != NGHTTP2_RST_STREAM) return NGHTTP2_NO_ERROR;
  const std::uint32_t code = frame.rst_stream.error_code;
  const bool is_refusal = code == NGHTTP2_REFUSED_STREAM || code == NGHTTP2_CANCEL || code == NGHTTP2_ENHANCE_YOUR_CALM;
  return is_refusal ? static_cast<std::uint32_t>(NGHTTP2_NO_ERROR) : code;
}

}  // namespace

Connection::Connection(ServerCore& core, std::uint64_t number_, std::unique_ptr<io::Stream> stream, Traffic traffic)
    : number(number_),
      core_(core),
      memory_(&core.memory),
      traffic_(traffic),
      stream_(std::move(stream)),
      unfinished_(core.world, core.memory, core.options),
      ping_policy_(core.options.keepalive_min_time) {
  core_.memory.add_connection();
  stream_->set_handler(*this);
  last_read_ = core_.world.clock.now();
  core_.world.clock.arm(timer_, last_read_ + core_.options.handshake_timeout);
}

Connection::~Connection() {
  ASSERT(stage_ == Stage::dead);
  ASSERT(!in_session_);
  core_.memory.remove_connection();
  session_.reset();  // before the calls: it points to them
  while (first_call_ != nullptr) std::exchange(first_call_, first_call_->next)->retire();
}

void Connection::die() {
  if (stage_ == Stage::dead) return;
  stage_ = Stage::dead;
  timer_.disarm();
  for (Exchange* call = first_call_; call != nullptr; call = call->next) call->on_gone();
  for (Exchange* call = first_call_; call != nullptr; call = call->next) memory_->change(io::MemoryUse::requests, call->counted_bytes, 0);
  if (http1_ != nullptr) http1_->on_gone();
  core_.untaken.remove(*this);
  memory_->change(io::MemoryUse::output, kept_bytes_, 0);
  keep_unfed({});
  ASSERT(queued_bytes_ == 0);
  wake();
}

void Connection::wake() { core_.attention.flush_at_end_of_turn(*this); }

// --- input ---

// An HTTP/1 client may send requests far ahead of the responses. They stay in its socket.
std::size_t Connection::read_bytes_max() const {
  if (stage_ == Stage::opening) return kFreeHttpBytes;
  return stage_ == Stage::http1 ? std::min(http1_->read_bytes_max(), core_.input.size()) : core_.input.size();
}

void Connection::on_readable() {
  if (stage_ == Stage::dead) return;
  const io::ReadResult result = stream_->read(base::as_writable_bytes(core_.input).first(read_bytes_max()));
  if (result.count > 0) {
    note_alive();
    receive(std::string_view(core_.input).substr(0, result.count));
  }
  if (result.finished) {
    // Nobody waits for answers any more, except an HTTP/1 client that has said all it wanted.
    if (stage_ == Stage::http1) {
      http1_->on_end();
    } else if (stage_ != Stage::closing) {
      die();
    }
  }
  wake();
}

void Connection::receive(std::string_view bytes) {
  switch (stage_) {
    case Stage::opening:
      opening_.append(bytes);
      switch (detect_protocol(opening_)) {
        case Protocol::undecided: return;
        case Protocol::neither: return die();
        case Protocol::http1:
          if (traffic_ == Traffic::calls) return die();
          start_http1();
          if (drain_) http1_->drain(true);
          return http1_->receive(std::exchange(opening_, {}));
        case Protocol::http2:
          // Pages are served over HTTP/2 only where TLS secures it.
          if (traffic_ == Traffic::pages && !stream_->is_secure()) return die();
          start_http2();
          if (drain_) drain(*drain_);
          return feed(std::exchange(opening_, {}));
      }
      return;
    case Stage::http2: return feed(bytes);
    case Stage::http1: return http1_->receive(bytes);
    case Stage::closing:
    case Stage::lingering:
    case Stage::dead: return;
  }
}

void Connection::start_http2() {
  ASSERT(stage_ == Stage::opening);
  nghttp2_session* session = nullptr;
  const int rv = nghttp2_session_server_new2(&session, core_.callbacks.get(), this, core_.option.get());
  ASSERT(rv == 0);
  session_.reset(session);
  submit_settings(*session_, {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, core_.options.concurrent_streams_max},
                  core_.options.stream_window_bytes);
  stage_ = Stage::http2;
}

void Connection::start_http1() {
  ASSERT(stage_ == Stage::opening);
  stage_ = Stage::http1;
  count_as_http();
  http1_ = std::make_unique<Http1Session>(core_, *this, *stream_);
}

// Requires: no request was served yet.
void Connection::count_as_http() {
  ASSERT(queued_bytes_ == 0);
  ASSERT(unfed_counted_ == 0);
  memory_->give_back(io::MemoryUse::output, kept_bytes_);
  memory_ = &core_.http_memory;
  memory_->take(io::MemoryUse::output, kept_bytes_);
  unfinished_.count_in(*memory_);
}

// A read may bring thousands of requests. What the turn has no time for waits for the next one, and nothing more is read until then.
void Connection::feed(std::string_view bytes) {
  // Read in the same turn, before the reading was paused; or others wait for their turn, and come first.
  const bool is_behind_others = !parked_.empty() && !has_too_much_output();
  if (!unfed_.empty() || is_behind_others) return keep_unfed(unfed_ + std::string(bytes));
  const io::Slice slice = io::Slice::beside_others(core_.world.loop.budget());
  do {
    const std::string_view piece = bytes.substr(0, kFeedBytes);
    bytes.remove_prefix(piece.size());
    ASSERT(!in_session_);
    in_session_ = true;
    feeding_ = &slice;
    const ssize_t count = nghttp2_session_mem_recv(session_.get(), h2_bytes(piece), piece.size());
    feeding_ = nullptr;
    in_session_ = false;
    if (count < 0) {  // a flood, or not even a preface: nothing can be said to such a client
      note_blamed(nghttp2_strerror(static_cast<int>(count)));
      return die();
    }
    if (stage_ != Stage::http2) return;
  } while (!bytes.empty() && !slice.is_over() && !has_too_many_frames());
  if (!bytes.empty()) {
    keep_unfed(bytes);
    core_.attention.call_next_turn(*this);
  }
  for (const std::int32_t stream_id : std::exchange(new_deadlines_, {})) {
    if (Exchange* const call = find(stream_id)) call->arm_deadline();
  }
  for (Exchange* call = last_call_; call != nullptr && call->stream_id() > newest_stream_id_; call = call->previous) call->mind_request();
  if (last_call_ != nullptr) newest_stream_id_ = std::max(newest_stream_id_, last_call_->stream_id());
}

void Connection::keep_unfed(std::string_view bytes) {
  memory_->change(io::MemoryUse::requests, unfed_counted_, bytes.size());
  std::string(bytes).swap(unfed_);  // an assignment would keep the old buffer
}

void Connection::on_writable() {
  if (is_reading_paused_) note_alive();  // what it says is not heard meanwhile, but it takes what it is sent
  wake();
}

void Connection::on_closed(const base::Error&) { die(); }

// --- output ---

void Connection::flush() {
  switch (stage_) {
    case Stage::opening: return;
    case Stage::http2:
    case Stage::closing: return flush_http2();
    case Stage::http1: return flush_http1();
    case Stage::lingering:
    case Stage::dead: return;
  }
}

void Connection::flush_http2() {
  ASSERT(!in_session_);
  in_session_ = true;
  const std::size_t write_bytes = std::min(core_.options.write_bytes, std::max(memory_->stream_bytes_max(), kWriteBytesMin));
  const SessionOutput::Flushed flushed = output_.flush(*session_, *stream_, core_.scratch, write_bytes);
  in_session_ = false;
  count_kept(output_.unsent_bytes(), output_.written_bytes());
  switch (flushed) {
    case SessionOutput::Flushed::failed: return die();
    case SessionOutput::Flushed::more:
      goes_on_writing_ = true;
      core_.attention.call_next_turn(*this);
      break;
    case SessionOutput::Flushed::blocked: break;
    case SessionOutput::Flushed::all:
      if (stage_ == Stage::closing || is_session_over()) return close_gently();
      break;
  }
  if (stage_ == Stage::http2 && is_session_over()) begin_closing();
  // A client that does not take its answers is not asked for more requests. One that takes bytes, but opens
  // no window for the streams, has to be read for the window's sake; its new calls are parked instead.
  const bool is_stuck = output_.is_blocked() && (has_too_much_output() || has_too_many_frames());
  is_reading_paused_ = is_stuck;
  stream_->pause_reading(is_stuck || !unfed_.empty());
  if (!wanting_room_.empty() || (!parked_.empty() && !has_too_much_output())) core_.attention.call_next_turn(*this);
  if (!output_.is_blocked() && std::exchange(waits_to_feed_, false)) core_.attention.call_next_turn(*this);
}

bool Connection::has_too_many_frames() const {
  const std::size_t frames_max = std::clamp(memory_->connection_bytes_max() / kExchangeBytes, kWaitingFramesMin, kWaitingFramesMax);
  return nghttp2_session_get_outbound_queue_size(session_.get()) > frames_max;
}

void Connection::flush_http1() {
  const Http1Session::Flushed flushed = http1_->flush();
  count_kept(http1_->unsent_bytes(), http1_->written_bytes());
  switch (flushed) {
    case Http1Session::Flushed::over: return close_gently();
    case Http1Session::Flushed::more: core_.attention.call_next_turn(*this); break;
    case Http1Session::Flushed::waiting: break;
  }
  if (const std::optional<base::Instant> deadline = http1_->deadline()) {
    core_.world.clock.arm(timer_, *deadline);
  } else {
    timer_.disarm();
  }
}

// After a GOAWAY, and without open calls: the rules were broken, or the drain is complete.
bool Connection::is_session_over() const { return nghttp2_session_want_read(session_.get()) == 0; }

void Connection::close_gently() {
  for (Exchange* call = first_call_; call != nullptr; call = call->next) call->on_gone();
  core_.untaken.remove(*this);
  stage_ = Stage::lingering;
  stream_->pause_reading(false);
  stream_->finish();
  core_.world.clock.arm(timer_, core_.world.clock.now() + kLingerTime);
}

void Connection::on_next_turn() {
  if (stage_ == Stage::http1) {
    http1_->on_next_turn();
    return wake();
  }
  if (stage_ != Stage::http2) return;
  // Paid before it is done, for that decides how many others go on in this turn. It is copied twice, and the kernel hands it over.
  constexpr std::uint64_t kCopies = 4;
  if (std::exchange(goes_on_writing_, false)) {
    const std::size_t bytes = std::min(queued_bytes_, SessionOutput::kWritesPerFlush * core_.options.write_bytes);
    core_.world.loop.budget().pay(io::Work::kilobyte, kCopies * bytes / 1024);
  }
  if (!streams_to_end_.empty()) end_endless_streams();
  unpark_calls();
  if (stage_ != Stage::http2) return wake();
  waits_to_feed_ = !unfed_.empty() && output_.is_blocked() && has_too_many_frames();
  // Those that wait only for their turn come before what was sent behind them.
  if (!unfed_.empty() && !waits_to_feed_ && (parked_.empty() || has_too_much_output())) {
    const std::string bytes = std::exchange(unfed_, {});
    keep_unfed({});
    feed(bytes);
    if (stage_ != Stage::http2) return wake();
  }
  // Calls that end meanwhile, here or on the wire, are simply no longer found.
  for (const std::int32_t stream_id : std::exchange(wanting_room_, {})) {
    if (Exchange* const call = find(stream_id)) call->give_room();
  }
  wake();
}

void Connection::unpark_calls() {
  const io::Slice slice = io::Slice::beside_others(core_.world.loop.budget());
  std::size_t count = 0;
  while (count < parked_.size() && !has_too_much_output() && !slice.is_over()) {
    if (Exchange* const call = find(parked_[count++])) call->unpark();
  }
  parked_.erase(parked_.begin(), parked_.begin() + static_cast<std::ptrdiff_t>(count));
}

// When memory is short answers of calls alone count: a client that does not listen to its watchers may well want to go on with its calls.
bool Connection::has_too_much_output() const {
  return queued_bytes_ + output_.unsent_bytes() > core_.options.output_bytes_max ||
         queued_for(io::MemoryUse::output) + queued_for(io::MemoryUse::answers) > memory_->connection_bytes_max();
}

bool Connection::exceeds_stream_share() const {
  const std::size_t free_calls = core_.options.free_calls;
  return call_count_ > free_calls && queued_for(io::MemoryUse::streams) / free_calls > memory_->stream_bytes_max();
}

bool Connection::makes_requests_wait() const { return has_too_much_output() || (feeding_ != nullptr && feeding_->is_over()); }

void Connection::note_queued(io::MemoryUse use, std::size_t size) {
  queued_bytes_ += size;
  queued_for_[static_cast<std::size_t>(use)] += size;
  memory_->take(use, size);
}

void Connection::note_dequeued(io::MemoryUse use, std::size_t size) {
  ASSERT(size <= queued_for_[static_cast<std::size_t>(use)]);
  queued_bytes_ -= size;
  queued_for_[static_cast<std::size_t>(use)] -= size;
  memory_->give_back(use, size);
  if (wanting_share_.empty() || exceeds_stream_share()) return;
  wanting_room_.insert(wanting_room_.end(), wanting_share_.begin(), wanting_share_.end());
  wanting_share_.clear();
}

void Connection::change_backlog(HttpBacklog& counted, HttpBacklog backlog) {
  note_dequeued(counted.use, counted.bytes);
  counted = backlog;
  note_queued(counted.use, counted.bytes);
}

void Connection::note_refused_for_memory() {
  memory_->note_given_way();
  core_.world.observer.reached(base::Mark::call_refused_for_memory);
}

HttpResponse Connection::refuse_page_for_memory() {
  note_refused_for_memory();
  return http_no_memory(core_.options.no_memory_text);
}

void Connection::limit_page(const HttpRequest& request, HttpResponse& response) {
  if (request.method != "GET" || response.body.size() <= kFreeHttpBytes || !memory_->is_full()) return;
  base::release(response.body);
  note_refused_for_memory();
  response = http_refusal(429, "the server's memory limit for HTTP is reached; try again later");
}

// After each write.
void Connection::count_kept(std::size_t unsent_bytes, std::uint64_t written_bytes) {
  memory_->change(io::MemoryUse::output, kept_bytes_, unsent_bytes);
  if (queued_bytes_ - compression_bytes_ + kept_bytes_ > 0) {
    core_.untaken.note(*this, written_bytes);
  } else {
    core_.untaken.remove(*this);
  }
}

void Connection::on_unread() {
  core_.world.observer.reached(base::Mark::connection_ended_for_memory);
  die();
}

bool Connection::is_in_the_way() const {
  if (!wanting_share_.empty()) return true;  // the client may be waiting for one of its other streams
  const io::MemoryLedger& memory = *memory_;
  const bool has_answer = queued_for(io::MemoryUse::answers) > compression_bytes_;
  return (has_answer && (memory.has_waiting_answer() || memory.is_exceeded())) || memory.has_waiting_stream() || memory.is_full();
}

void Connection::ask_room(Exchange& call) { wanting_room_.push_back(call.stream_id()); }

bool Connection::park(Exchange& call) {
  if (parked_.size() >= core_.options.parked_calls_max) {
    core_.world.observer.reached(base::Mark::call_refused_as_many_wait);
    // It has had no effect, and says so: the client may try it again.
    nghttp2_submit_rst_stream(session_.get(), NGHTTP2_FLAG_NONE, call.stream_id(), NGHTTP2_REFUSED_STREAM);
    return false;
  }
  parked_.push_back(call.stream_id());
  return true;
}

// --- ending ---

void Connection::drain(Drain kind) {
  drain_ = kind;
  switch (stage_) {
    case Stage::opening:
      if (kind == Drain::for_stop) die();
      return;
    case Stage::http2: {
      // Calls that are on their way are still served: the client is warned first, and only once its
      // acknowledgement has come back are later calls refused (RFC 9113 §6.8).
      int rv = nghttp2_submit_shutdown_notice(session_.get());
      ASSERT(rv == 0);
      rv = nghttp2_submit_ping(session_.get(), NGHTTP2_FLAG_NONE, h2_bytes(kDrainPing));
      ASSERT(rv == 0);
      return wake();
    }
    case Stage::http1:
      if (kind == Drain::for_restart && http1_->is_streaming()) return die();
      http1_->drain(kind == Drain::for_restart && http1_->has_partial_request());
      return wake();
    case Stage::closing:
    case Stage::lingering:
    case Stage::dead: return;
  }
}

void Connection::send_away(std::string_view reason) {
  const int rv = nghttp2_submit_goaway(session_.get(), NGHTTP2_FLAG_NONE, nghttp2_session_get_last_proc_stream_id(session_.get()),
                                       NGHTTP2_ENHANCE_YOUR_CALM, h2_bytes(reason), reason.size());
  ASSERT(rv == 0);
  begin_closing();
}

// The last words have been queued; a client that does not take them in time goes without.
void Connection::begin_closing() {
  stage_ = Stage::closing;
  keep_unfed({});
  core_.world.clock.arm(timer_, core_.world.clock.now() + kLingerTime);
}

void Connection::on_timer() {
  switch (stage_) {
    case Stage::http2:
      if (has_settings_) return check_keepalive();
      return die();
    case Stage::http1:
      if (http1_->on_deadline()) return wake();
      return die();
    case Stage::opening:
    case Stage::closing:
    case Stage::lingering: return die();
    case Stage::dead: return;
  }
}

// Whatever comes after a ping answers it.
void Connection::note_alive() {
  last_read_ = core_.world.clock.now();
  if (std::exchange(has_pinged_, false) && stage_ == Stage::http2) core_.world.clock.arm(timer_, last_read_ + core_.options.keepalive_interval);
}

// The timer runs when there may be something to check, not at each read.
void Connection::check_keepalive() {
  const base::Instant now = core_.world.clock.now();
  const base::Instant due = last_read_ + core_.options.keepalive_interval;
  if (now < due) return core_.world.clock.arm(timer_, due);
  if (has_pinged_) return die();
  has_pinged_ = true;
  const int rv = nghttp2_submit_ping(session_.get(), NGHTTP2_FLAG_NONE, h2_bytes(kKeepalivePing));
  ASSERT(rv == 0);
  wake();
  core_.world.clock.arm(timer_, now + core_.options.keepalive_timeout);
}

// --- the session's callbacks ---

void Connection::on_call_begin(std::int32_t stream_id) {
  Call* const call = core_.calls.take().release();
  call->begin(*this, stream_id);
  add(*call);
  header_bytes_ = 0;
  if (stream_->is_secure() && traffic_ != Traffic::calls) page_request_ = std::make_unique<Http2Request>(core_.options.http, traffic_ == Traffic::all);
}

void Connection::add(Exchange& call) {
  call.previous = last_call_;
  call.next = nullptr;
  (last_call_ != nullptr ? last_call_->next : first_call_) = &call;
  last_call_ = &call;
  ++call_count_;
  const int rv = nghttp2_session_set_stream_user_data(session_.get(), call.stream_id(), &call);
  ASSERT(rv == 0);
}

void Connection::on_call_header(Exchange& call, std::string_view name, std::string_view value) {
  if (header_bytes_) *header_bytes_ += name.size() + value.size() + sizeof(HttpHeader);
  call.on_header(name, value);
  if (page_request_ != nullptr) page_request_->on_header(name, value);
}

// Under TLS, pages are served over HTTP/2 as well: whatever does not have the content type of a call asks for one, as with etcd. No other
// headers come between those of one request, so the page takes the place of the newest call.
void Connection::on_call_headers_end(std::int32_t stream_id) {
  if (std::unique_ptr<Http2Request> request = std::move(page_request_); request != nullptr && !request->is_for_grpc()) {
    on_call_end(*find(stream_id));
    if (!has_had_request_) count_as_http();
    add(*new Http2Exchange(*this, stream_id, std::move(request)));
  }
  has_had_request_ = true;
  if (header_bytes_) count_exchange(*find(stream_id));  // not for trailers
  find(stream_id)->on_headers_end();
}

// A few bytes of HPACK open a stream, or repeat a header of kilobytes.
void Connection::count_exchange(Exchange& call) {
  const std::size_t header_bytes = std::min(*std::exchange(header_bytes_, std::nullopt), kKeptHeaderBytesMax);
  const std::size_t bytes = (call_count_ > core_.options.free_calls ? kExchangeBytes : 0) + (header_bytes > kFreeHeaderBytes ? header_bytes : 0);
  call.lacks_memory = bytes > 0 && !memory_->has_room_for_costly_call();
  memory_->change(io::MemoryUse::requests, call.counted_bytes, bytes);
}

void Connection::on_call_end(Exchange& call) {
  call.on_gone();
  memory_->change(io::MemoryUse::requests, call.counted_bytes, 0);
  --call_count_;
  (call.previous != nullptr ? call.previous->next : first_call_) = call.next;
  (call.next != nullptr ? call.next->previous : last_call_) = call.previous;
  call.retire();
}

Exchange* Connection::find(std::int32_t stream_id) {
  if (last_call_ != nullptr && last_call_->stream_id() == stream_id) return last_call_;  // as for each header of a request
  return static_cast<Exchange*>(nghttp2_session_get_stream_user_data(session_.get(), stream_id));
}

void Connection::on_ping(const nghttp2_ping& ping) {
  if (stage_ != Stage::http2) return;
  if ((ping.hd.flags & NGHTTP2_FLAG_ACK) == 0) {
    if (!ping_policy_.allow_ping(core_.world.clock.now(), first_call_ != nullptr)) send_away("too_many_pings");
    return;
  }
  if (!drain_ || h2_text(ping.opaque_data, sizeof ping.opaque_data) != kDrainPing) return;
  const int rv = nghttp2_submit_goaway(session_.get(), NGHTTP2_FLAG_NONE, nghttp2_session_get_last_proc_stream_id(session_.get()),
                                       NGHTTP2_NO_ERROR, nullptr, 0);
  ASSERT(rv == 0);
  if (drain_ != Drain::for_restart || !streams_to_end_.empty()) return;
  for (Exchange* call = first_call_; call != nullptr; call = call->next) streams_to_end_.push_back(call->stream_id());
  core_.attention.call_next_turn(*this);
}

void Connection::end_endless_streams() {
  io::Budget& budget = core_.world.loop.budget();
  const io::Slice slice = io::Slice::beside_others(budget);
  do {
    budget.pay(io::Work::call_begun);  // ending a call costs about as much
    if (Exchange* const call = find(streams_to_end_.back())) call->end_if_endless();
    streams_to_end_.pop_back();
  } while (!streams_to_end_.empty() && !slice.is_over());
  if (!streams_to_end_.empty()) core_.attention.call_next_turn(*this);
}

void Connection::on_reset() {
  if (stage_ == Stage::http2 && !reset_limiter_.allow_reset(core_.world.clock.now())) send_away("too_many_resets");
}

// grpc-go closes every connection with a GOAWAY that names its own last stream, where RFC 9113 §6.8 asks for the server's. nghttp2 ends
// the session for that with PROTOCOL_ERROR, unless it has been ended before.
void Connection::on_odd_goaway() {
  const int rv = nghttp2_session_terminate_session(session_.get(), NGHTTP2_NO_ERROR);
  ASSERT(rv == 0);
}

void Connection::note_blamed(std::string_view why) {
  core_.world.observer.reached(base::Mark::caller_blamed);
  if (std::exchange(is_blamed_, true)) return;  // once: he may go on for as long as he likes
  const std::string caller = stream_->peer_text();
  core_.world.observer.log(io::Level::info, "client violated the HTTP/2 protocol", {{"remote-addr", std::string_view(caller)}, {"reason", why}});
}

void Connection::on_frame_sent(const nghttp2_frame& frame) {
  if (const std::uint32_t code = fault_told_by(frame); code != NGHTTP2_NO_ERROR) note_blamed(nghttp2_http2_strerror(code));
  if (frame.hd.type != NGHTTP2_HEADERS && frame.hd.type != NGHTTP2_DATA) return;
  ping_policy_.on_sent();
  // Answered before the client has sent everything: what is left of the request is not wanted (RFC 9113 §8.1).
  if ((frame.hd.flags & NGHTTP2_FLAG_END_STREAM) == 0) return;
  const Exchange* const call = find(frame.hd.stream_id);
  if (call == nullptr || call->is_half_closed()) return;
  nghttp2_submit_rst_stream(session_.get(), NGHTTP2_FLAG_NONE, frame.hd.stream_id, NGHTTP2_NO_ERROR);
}

int Connection::append_data(const std::uint8_t* frame_header, Exchange& call, std::size_t length) {
  const int outcome = output_.append_data(frame_header, call.front(length));
  call.pop(length);
  return outcome;
}

}  // namespace rpc
