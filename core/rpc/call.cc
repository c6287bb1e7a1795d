#include "core/rpc/call.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/base/release.h"
#include "core/rpc/connection.h"
#include "core/rpc/h2.h"
#include "core/rpc/server_core.h"
#include "core/rpc/status_wire.h"
#include "core/rpc/timeout.h"
#include "io/work_list.h"

namespace rpc::inline lockstep_internal {
namespace {

constexpr std::string_view kContentType = "application/grpc";
constexpr std::size_t kIdleCallsMax = 1024;
constexpr std::size_t kStatusMessageBytesMax = 8U << 10U;  // far below what a header block may hold
constexpr std::size_t kCallKeptCapacity = 1U << 10U;  // of a header; what an unusual one needed is given back
constexpr std::size_t kCallBytes = 1U << 10U;  // about what a call takes that has nothing yet
constexpr std::string_view kGzip = "gzip";
constexpr std::string_view kEncodings = "identity,gzip";

void clear_header(std::string& value) {
  if (value.capacity() > kCallKeptCapacity) {
    base::release(value);
  } else {
    value.clear();
  }
}

// Avoids an assignment, which has to allow for overlapping bytes.
void set_header(std::string& header, std::string_view value) {
  header.clear();
  header.append(value);
}

// Compiles to a few comparisons of words. GCC calls `==` out of line here.
[[gnu::always_inline]] inline bool is_named(std::string_view name, std::string_view literal) {
  return name.size() == literal.size() && std::memcmp(name.data(), literal.data(), literal.size()) == 0;
}

// `application/grpc`, alone or with a suffix (gRPC over HTTP/2, "Content-Type").
bool is_grpc(std::string_view content_type) {
  if (!content_type.starts_with(kContentType)) return false;
  const std::string_view rest = content_type.substr(kContentType.size());
  return rest.empty() || rest.front() == '+' || rest.front() == ';';
}

void free_first_part(std::list<SendQueue::Part>& parts, io::Budget& budget) {
  budget.pay(io::Work::kilobyte, 1 + parts.front().own.size() / 1024);
  parts.pop_front();
}

}  // namespace

Call::Call() : reader_(0) {}

void Call::begin(Connection& connection, std::int32_t stream_id) {
  ASSERT(stage_ == Stage::idle);
  connection_ = &connection;
  stream_id_ = stream_id;
  stage_ = Stage::headers;
  reader_.reset(connection.core().options.receive_bytes_max);
}

void Call::end() {
  ASSERT(stage_ == Stage::gone);
  ASSERT(!timer_.is_armed());
  connection_ = nullptr;
  stream_id_ = 0;
  stage_ = Stage::idle;
  route_ = nullptr;
  clear_header(path_);
  clear_header(method_);
  clear_header(content_type_);
  clear_header(encoding_);
  clear_header(timeout_);
  refuses_gzip_ = false;
  metadata_.clear();
  metadata_too_large_ = false;
  deadline_.reset();
  has_request_ = false;
  half_closed_ = false;
  paused_ = false;
  unconsumed_ = 0;
  reader_.reset(0);  // the client may have reset the stream in the middle of a large message
  base::release(parked_input_);
  parked_unconsumed_ = 0;
  ASSERT(parked_counted_ == 0);
  ASSERT(builder_ == nullptr);
  queue_.clear();
  use_ = io::MemoryUse::output;
  wants_room_ = false;
  headers_sent_ = false;
  response_metadata_.clear();
  status_.code = StatusCode::ok;
  clear_header(status_.message);
}

void Call::retire() { connection_->core().calls.give_back(std::unique_ptr<Call>(this)); }

// --- the request ---

namespace {

// gRPC's own headers are no metadata, except for the one that marks a retry.
bool is_metadata(std::string_view name) {
  if (name.starts_with("grpc-")) return is_named(name, "grpc-previous-rpc-attempts");
  return !is_named(name, "te") && !is_named(name, "user-agent");
}

}  // namespace

void Call::on_header(std::string_view name, std::string_view value) {
  if (stage_ != Stage::headers) return;  // trailers of a request mean nothing in gRPC
  if (name.starts_with(':')) {
    if (is_named(name, ":path")) set_header(path_, value);
    if (is_named(name, ":method")) set_header(method_, value);
    return;
  }
  if (is_named(name, "content-type")) {
    set_header(content_type_, value);
  } else if (is_named(name, "grpc-timeout")) {
    set_header(timeout_, value);
  } else if (is_named(name, "grpc-encoding")) {
    set_header(encoding_, value);
  } else if (is_named(name, "grpc-accept-encoding")) {
    refuses_gzip_ = value.find(kGzip) == std::string_view::npos;
  } else if (is_metadata(name)) {
    metadata_too_large_ = !metadata_.add(name, value) || metadata_too_large_;
  }
}

std::optional<Status> Call::refusal(std::string_view& http_status) const {
  if (!is_grpc(content_type_)) {
    http_status = "415";
    return Status{StatusCode::invalid_argument, "invalid gRPC request content-type \"" + content_type_ + "\""};
  }
  if (method_ != "POST") {
    http_status = "405";
    return Status{StatusCode::internal, "Received a HEADERS frame with :method \"" + method_ + "\" which should be POST"};
  }
  http_status = "200";
  if (metadata_too_large_) {
    return Status{StatusCode::resource_exhausted, "grpc: received metadata larger than max (" + std::to_string(kMetadataBytesMax) + ")"};
  }
  if (lacks_memory) {
    connection_->note_refused_for_memory();
    return Status{StatusCode::resource_exhausted, connection_->core().options.no_memory_text};
  }
  if (!timeout_.empty() && !parse_timeout(timeout_)) return Status{StatusCode::internal, "malformed grpc-timeout: \"" + timeout_ + "\""};
  if (route_ == nullptr) return connection_->core().routes.why_missing(path_);
  if (!is_encoding_known()) {
    return Status{StatusCode::unimplemented, "grpc: Decompressor is not installed for grpc-encoding \"" + encoding_ + "\""};
  }
  return std::nullopt;
}

bool Call::is_encoding_known() const { return encoding_.empty() || encoding_ == "identity" || encoding_ == kGzip; }

// In the encoding of the request, as grpc-go does, unless the client has said that it takes others only.
bool Call::answers_in_gzip() const { return encoding_ == kGzip && !refuses_gzip_; }

void Call::on_headers_end() {
  if (stage_ != Stage::headers) return;
  route_ = connection_->core().routes.find(path_);
  std::string_view http_status;
  if (const std::optional<Status> status = refusal(http_status)) {
    stage_ = Stage::answered;
    status_ = *status;
    metadata_.clear();  // thousands of refused calls may wait for the end of the turn
    clear_header(path_);
    clear_header(content_type_);
    return submit_only_trailers(http_status);
  }
  stage_ = Stage::open;
  ++route_->counts.started;
  began_at_ = connection_->core().world.clock.now();
  if (encoding_ == kGzip) reader_.accept_packed();
  if (!timeout_.empty()) {
    const base::Duration timeout = *parse_timeout(timeout_);
    deadline_ = connection_->core().world.clock.now() + timeout;
    if (timeout == base::Duration::zero()) return abort({StatusCode::deadline_exceeded, "context deadline exceeded"});
    connection_->note_deadline(*this);
  }
  if (route_->stream == nullptr) return;
  use_ = io::MemoryUse::streams;
  receiver_ = route_->stream->open(*this);
  ASSERT((receiver_ != nullptr) == (stage_ == Stage::open));  // no receiver exactly if it has called finish()
  waiting_ = receiver_;
}

bool Call::is_awaited() const { return stage_ == Stage::open && route_->unary != nullptr && !has_request_ && !is_decompressing(); }

void Call::on_data(std::string_view bytes) {
  if (is_awaited() && connection_->memory().is_full_beside(noted_bytes())) {
    consume(bytes.size());
    return refuse_for_memory();
  }
  if (is_awaited() && connection_->makes_requests_wait()) {
    if (!connection_->park(*this)) return consume(bytes.size());
    stage_ = Stage::parked;
  }
  if (stage_ == Stage::parked || is_decompressing()) {
    const std::size_t own = noted_bytes() + parked_counted_;
    if (!connection_->memory().has_room_for_request(own, own + bytes.size())) {
      consume(bytes.size());
      return refuse_for_memory();
    }
    parked_input_.append(bytes);  // and its window stays closed, which bounds what can be parked
    parked_unconsumed_ += bytes.size();
    count_parked(parked_counted_ + bytes.size());
    return;
  }
  consume(bytes.size());
  if (stage_ == Stage::open && !has_request_) read(bytes);
}

void Call::read(std::string_view bytes) {
  while (stage_ == Stage::open && !has_request_) {
    const MessageReader::Step step = reader_.next(bytes);
    switch (step.outcome) {
      case MessageReader::Outcome::incomplete:
        return note_unfinished();
      case MessageReader::Outcome::message:
        connection_->unfinished().remove(*this);
        if (!step.is_packed) {
          on_message(step.message);
        } else if (!unpack(step.message)) {
          parked_input_ = bytes;
          count_parked(bytes.size());
          return;
        }
        break;
      case MessageReader::Outcome::too_large:
        return abort({StatusCode::resource_exhausted, "grpc: received message larger than max (" + std::to_string(step.announced_size) + " vs. " +
                                                          std::to_string(connection_->core().options.receive_bytes_max) + ")"});
      case MessageReader::Outcome::compressed:
        return abort({StatusCode::internal, "grpc: compressed flag set with identity or empty encoding"});
      case MessageReader::Outcome::malformed:
        return abort({StatusCode::internal, "grpc: received unexpected payload format"});
    }
  }
}

void Call::on_message(std::string_view message) {
  route_->counts.receive(message.size());
  connection_->core().world.loop.budget().pay(io::Work::call_begun);
  if (receiver_ != nullptr) return receiver_->on_message(message);
  // A second message on a unary call is ignored, as the first may be answered already.
  has_request_ = true;
  watched_.begin(connection_->core().options.watch, as_unary(), message, connection_->core().world.clock.now());
  route_->unary->handle(*this, message);
  if (stage_ == Stage::open) {
    ASSERT(waiting_ != nullptr);  // a kept call needs somebody to tell
    watched_.keep_request();
  }
  reader_.reset(0);  // nobody reads on, and the message may have been a large one
}

void Call::mind_request() {
  if (is_awaited()) note_unfinished();
}

void Call::note_unfinished() {
  if (route_->unary == nullptr && reader_.at_boundary()) return;  // a stream may take its time between two messages
  keep_unfinished(reader_.held_bytes());
}

bool Call::keep_unfinished(std::size_t bytes) {
  if (!connection_->memory().has_room_for_request(noted_bytes(), bytes)) {
    refuse_for_memory();
    return false;
  }
  UnfinishedRequests& unfinished = connection_->unfinished();
  if (unfinished.note(*this, kCallBytes + metadata_.size() + bytes)) return true;
  abort({StatusCode::resource_exhausted, "grpc: incomplete requests on this connection exceed " + std::to_string(unfinished.bytes_max()) +
                                             " bytes; complete some before sending more"});
  return false;
}

void Call::refuse_for_memory() {
  connection_->note_refused_for_memory();
  abort({StatusCode::resource_exhausted, connection_->core().options.no_memory_text});
}

void Call::count_parked(std::size_t bytes) {
  if (bytes != parked_counted_) connection_->memory().change(io::MemoryUse::requests, parked_counted_, bytes);
}

void Call::on_overdue(base::Duration patience) {
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(patience);
  abort({StatusCode::deadline_exceeded, "grpc: request timed out: no data received for " + std::to_string(seconds.count()) + " s"});
}

bool Call::is_held_back() const {
  return stage_ != Stage::open || is_decompressing() || paused_ || queue_.size() > connection_->core().options.stream_window_bytes || connection_->is_holding_back();
}

// --- compressed requests ---

bool Call::unpack(std::string_view packed) {
  Compression& compression = connection_->core().compression;
  const Gunzip::Outcome outcome = compression.unpack(packed, connection_->core().options.receive_bytes_max, *this, compression_job_);
  if (outcome != Gunzip::Outcome::more) {
    take_unpacked(outcome, compression.message());
    return true;
  }
  return !keep_unfinished(packed.size());
}

void Call::take_unpacked(Gunzip::Outcome outcome, std::string_view message) {
  switch (outcome) {
    case Gunzip::Outcome::whole:
      return on_message(message);
    case Gunzip::Outcome::too_large: {
      const std::size_t size_max = connection_->core().options.receive_bytes_max;
      return abort({StatusCode::resource_exhausted, "grpc: message after decompression larger than max (" + std::to_string(size_max + 1) + " vs. " +
                                                        std::to_string(size_max) + ")"});
    }
    case Gunzip::Outcome::damaged:
      return abort({StatusCode::internal, "grpc: failed to decompress the message: invalid or truncated gzip data"});
    case Gunzip::Outcome::more:
      break;
  }
  ASSERT(false && "it is not done");
}

void Call::on_unpacked(Gunzip::Outcome outcome, std::string_view message) {
  ASSERT(is_decompressing());
  compression_job_.reset();
  connection_->unfinished().remove(*this);
  connection_->wake();
  // There may be too much output by now. Then it waits as it would have done when it came, but as the message that it stands for.
  if (outcome == Gunzip::Outcome::whole && route_->unary != nullptr && connection_->has_too_much_output()) {
    if (!connection_->park(*this)) return;
    stage_ = Stage::parked;
    parked_input_.clear();
    count_parked(0);
    append_message_prefix(parked_input_, message.size());
    parked_input_.append(message);
    keep_unfinished(parked_input_.size());
    return;
  }
  take_unpacked(outcome, message);
  if (stage_ == Stage::open) go_on();
}

void Call::on_half_close() {
  half_closed_ = true;
  if (stage_ != Stage::open || has_request_ || is_decompressing()) return;
  if (!reader_.at_boundary()) return abort({StatusCode::internal, "unexpected EOF"});
  if (receiver_ != nullptr) return receiver_->on_half_close();
  abort({StatusCode::internal, "cardinality violation: received no request message from non-client-streaming RPC"});
}

void Call::unpark() {
  if (stage_ != Stage::parked) return;
  stage_ = Stage::open;
  go_on();
}

void Call::go_on() {
  const std::string input = std::exchange(parked_input_, {});
  count_parked(0);
  consume(std::exchange(parked_unconsumed_, 0));
  read(input);
  if (half_closed_) on_half_close();
}

// What it would have become was counted as output.
void Call::cancel_compression() {
  if (compression_job_ == nullptr) return;
  if (stage_ == Stage::compression) {
    connection_->note_packed(compression_job_->size());
    connection_->note_dequeued(use_, compression_job_->size());
  }
  compression_job_.reset();
}

void Call::on_gone() {
  if (stage_ == Stage::open) watched_.end(as_unary(), path_, {StatusCode::cancelled, "context canceled"}, connection_->core().world.clock.now());
  if (stage_ == Stage::open || stage_ == Stage::parked) count_end(StatusCode::cancelled);
  if (stage_ == Stage::compression) count_end(StatusCode::ok);  // its handler has done its part
  cancel_compression();
  stage_ = Stage::gone;
  timer_.disarm();
  connection_->note_dequeued(use_, queue_.size());
  if (queue_.has_parts()) connection_->core().deferred_free.take(queue_.take_parts(), free_first_part);
  queue_.clear();
  count_parked(0);
  stop_building();
  MemoryWaiter::unlink();
  connection_->unfinished().remove(*this);
  // The session forgets the stream, but not what the connection's window is owed.
  if (parked_unconsumed_ > 0) nghttp2_session_consume_connection(&connection_->session(), std::exchange(parked_unconsumed_, 0));
  receiver_ = nullptr;
  CallCancelled* const told = std::exchange(waiting_, nullptr);
  if (told != nullptr) told->on_cancelled();
}

void Call::arm_deadline() {
  if (stage_ == Stage::open || stage_ == Stage::parked) connection_->core().world.clock.arm(timer_, *deadline_);
}

void Call::on_timer() { abort({StatusCode::deadline_exceeded, "context deadline exceeded"}); }

void Call::consume(std::size_t size) {
  nghttp2_session& session = connection_->session();
  // A stream whose answers are not read either gets no more window than one that was paused.
  if (paused_ || queue_.size() > connection_->core().options.stream_window_bytes) {
    unconsumed_ += size;
    nghttp2_session_consume_connection(&session, size);
    return;
  }
  nghttp2_session_consume(&session, stream_id_, size);
}

void Call::release_window() {
  if (paused_ || queue_.size() > connection_->core().options.stream_window_bytes) return;
  nghttp2_session_consume_stream(&connection_->session(), stream_id_, std::exchange(unconsumed_, 0));
}

// --- the answer ---

void Call::set_response_metadata(std::string_view name, std::string_view value) {
  ASSERT(!headers_sent_);
  std::erase_if(response_metadata_, [name](const auto& item) { return item.first == name; });
  response_metadata_.emplace_back(name, value);
  ASSERT(response_metadata_.size() <= 2);
}

void Call::respond(std::string_view message) {
  ASSERT(stage_ == Stage::open);
  ASSERT(has_request_);
  if (message.size() > kSendBytesMax) return fail(too_large_to_send(message.size()));
  stop_building();  // the builder may serve another call before this response is compressed
  const bool is_large = message.size() > connection_->core().options.small_answer_bytes;
  if (is_large) use_ = io::MemoryUse::answers;
  route_->counts.send(message.size());
  watched_.answer(is_large ? std::string_view() : message, message.size());
  if (answers_in_gzip() && connection_->core().compression.is_large(message.size())) return pack_answer({std::string(message)});
  push({message});
  answer({});
}

void Call::respond(std::vector<std::string> parts) {
  ASSERT(stage_ == Stage::open);
  ASSERT(has_request_);
  std::size_t size = 0;
  for (const std::string& part : parts) size += part.size();
  if (size > kSendBytesMax) return fail(too_large_to_send(size));
  stop_building();
  route_->counts.send(size);
  watched_.answer({}, size);
  use_ = io::MemoryUse::answers;
  if (answers_in_gzip()) return pack_answer(std::move(parts));
  connection_->note_queued(use_, queue_.push(std::move(parts)));
  answer({});
}

void Call::pack_answer(std::vector<std::string> parts) {
  watched_.end(as_unary(), path_, {}, connection_->core().world.clock.now());  // what follows is no work of its handler's
  stage_ = Stage::compression;
  waiting_ = nullptr;
  timer_.disarm();
  compression_job_ = connection_->core().compression.pack_large(std::move(parts), *this);
  connection_->note_queued(use_, compression_job_->size());
  connection_->note_compression(compression_job_->size());
}

void Call::on_packed(std::vector<std::string> parts) {
  ASSERT(stage_ == Stage::compression);
  cancel_compression();
  stage_ = Stage::open;
  connection_->note_queued(use_, queue_.push(std::move(parts), true));
  answer({});
}

void Call::fail(const Status& status) {
  ASSERT(has_request_);
  ASSERT(status.code != StatusCode::ok);
  answer(status);
}

void Call::on_cancel(CallCancelled& waiting) {
  ASSERT(stage_ == Stage::open);
  ASSERT(route_->unary != nullptr);
  waiting_ = &waiting;
}

bool Call::may_build(std::size_t bytes, io::MemoryWaiter& builder) {
  ASSERT(stage_ == Stage::open);
  ASSERT(builder_ == nullptr || builder_ == &builder);
  builder_ = &builder;
  if (connection_->memory().may_build(builder, bytes)) return true;
  connection_->core().world.observer.reached(base::Mark::answer_waits_for_memory);
  return false;
}

void Call::stop_building() {
  if (builder_ != nullptr) connection_->memory().end_building(*std::exchange(builder_, nullptr));
}

bool Call::has_room(std::size_t queued_bytes_max) const {
  return queue_.size() < queued_bytes_max && connection_->memory().admits_to_stream(queue_.size()) && !connection_->exceeds_stream_share();
}

void Call::send(std::initializer_list<std::string_view> parts) {
  ASSERT(stage_ == Stage::open);
  ASSERT(route_->stream != nullptr);
  std::size_t size = 0;
  for (const std::string_view part : parts) size += part.size();
  route_->counts.send(size);
  push(parts);
  send_queued();
}

void Call::send(std::string_view begin, const SharedBytes& rest) {
  if (answers_in_gzip()) return send({begin, *rest});
  ASSERT(stage_ == Stage::open);
  ASSERT(route_->stream != nullptr);
  route_->counts.send(begin.size() + rest->size());
  connection_->note_queued(use_, queue_.push(begin, rest));
  send_queued();
}

void Call::send_headers() {
  ASSERT(stage_ == Stage::open);
  if (!headers_sent_) send_queued();
}

bool Call::marks_error() const { return status_.code != StatusCode::ok && connection_->core().options.marks_errors; }

void Call::send_queued() {
  if (!headers_sent_) submit_headers();
  nghttp2_session_resume_data(&connection_->session(), stream_id_);  // refused when nothing was deferred: fine
  connection_->wake();
}

void Call::count_end(StatusCode code) {
  route_->counts.end(code);
  const ServerCore& core = connection_->core();
  if (core.options.times_calls) route_->counts.times.add(core.world.clock.moment() - began_at_);
}

void Call::push(std::initializer_list<std::string_view> parts) {
  if (answers_in_gzip()) {
    if (const std::optional<std::string_view> packed = connection_->core().compression.pack(parts)) {
      connection_->note_queued(use_, queue_.push_packed(*packed));
      return;
    }
  }
  connection_->note_queued(use_, queue_.push(parts));
}

void Call::want_room() {
  ASSERT(stage_ == Stage::open);
  wants_room_ = true;
  if (!queue_.empty()) return;
  connection_->ask_room(*this);
  connection_->wake();
}

void Call::finish(const Status& status) {
  ASSERT(route_->stream != nullptr);
  answer(status);
}

void Call::pause_receiving(bool paused) {
  ASSERT(stage_ == Stage::open);
  paused_ = paused;
  release_window();
  connection_->wake();
}

void Call::abort(const Status& status) {
  CallCancelled* const told = waiting_;
  answer(status);
  reader_.reset(0);  // what has come of a message is not waited for any more
  if (told != nullptr) told->on_cancelled();
}

void Call::end_if_endless() {
  const bool is_stream = (stage_ == Stage::open || stage_ == Stage::parked) && route_->stream != nullptr;
  if (is_stream && !route_->stream->is_finite()) abort({StatusCode::unavailable, "the server is restarting"});
}

void Call::answer(const Status& status) {
  ASSERT(stage_ == Stage::open || stage_ == Stage::parked);
  count_end(status.code);
  watched_.end(as_unary(), path_, status, connection_->core().world.clock.now());
  connection_->unfinished().remove(*this);
  compression_job_.reset();
  stop_building();
  MemoryWaiter::unlink();
  if (!parked_input_.empty()) base::release(parked_input_);
  count_parked(0);
  if (parked_unconsumed_ > 0) consume(std::exchange(parked_unconsumed_, 0));
  stage_ = Stage::answered;
  status_ = status;
  waiting_ = nullptr;
  receiver_ = nullptr;
  timer_.disarm();
  if (headers_sent_) {
    nghttp2_session_resume_data(&connection_->session(), stream_id_);
  } else if (queue_.empty()) {
    submit_only_trailers("200");
  } else {
    submit_headers();
  }
  connection_->wake();
}

void Call::submit_headers() {
  ASSERT(!headers_sent_);
  headers_sent_ = true;
  std::array<nghttp2_nv, 5> headers = {header(":status", "200"), header("content-type", kContentType)};
  std::size_t count = 2;
  if (answers_in_gzip()) headers[count++] = header("grpc-encoding", kGzip);
  for (const auto& [name, value] : response_metadata_) headers[count++] = header(name, value, Copy::value);
  const nghttp2_data_provider provider = data_provider();
  const int rv = nghttp2_submit_response(&connection_->session(), stream_id_, headers.data(), count, &provider);
  ASSERT(rv == 0);
}

ssize_t Call::read_data(std::size_t length, std::uint32_t& flags) {
  const std::size_t count = std::min(length, queue_.front().size());
  const bool is_last = stage_ == Stage::answered && count == queue_.size();
  if (count == 0 && !is_last) return NGHTTP2_ERR_DEFERRED;
  flags |= NGHTTP2_DATA_FLAG_NO_COPY;
  if (is_last) {
    flags |= NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
    submit_trailers();
  }
  return static_cast<ssize_t>(count);
}

void Call::pop(std::size_t length) {
  queue_.pop(length);
  connection_->note_dequeued(use_, length);
  // Most streams take everything at once, and a turn for each message would be one for nothing.
  if (queue_.empty() && stage_ == Stage::open && (wants_room_ || unconsumed_ > 0)) connection_->ask_room(*this);
}

void Call::give_room() {
  if (stage_ != Stage::open || !queue_.empty()) return;
  release_window();
  if (!wants_room_ || MemoryWaiter::is_linked()) return;
  io::MemoryLedger& memory = connection_->memory();
  if (memory.stream_bytes_max() == 0) {
    connection_->core().world.observer.reached(base::Mark::stream_waits_for_memory);
    return memory.wait_for_stream(*this);
  }
  if (connection_->exceeds_stream_share()) return connection_->wait_for_stream_share(*this);
  wants_room_ = false;
  receiver_->on_room();
}

void Call::on_memory() {
  connection_->ask_room(*this);
  connection_->wake();
}

void Call::submit_trailers() {
  const std::string message = percent_encode(std::string_view(status_.message).substr(0, kStatusMessageBytesMax));
  std::array<nghttp2_nv, 3> trailers = {header("grpc-status", status_code_value(status_.code))};
  std::size_t count = 1;
  if (!message.empty()) trailers[count++] = header("grpc-message", message, Copy::value);
  if (marks_error()) trailers[count++] = header(kErrorOriginName, kErrorOriginValue);
  const int rv = nghttp2_submit_trailer(&connection_->session(), stream_id_, trailers.data(), count);
  ASSERT(rv == 0);
}

void Call::submit_only_trailers(std::string_view http_status) {
  headers_sent_ = true;
  const std::string message = percent_encode(std::string_view(status_.message).substr(0, kStatusMessageBytesMax));
  std::array<nghttp2_nv, 8> headers = {header(":status", http_status), header("content-type", kContentType),
                                       header("grpc-status", status_code_value(status_.code))};
  std::size_t count = 3;
  if (!message.empty()) headers[count++] = header("grpc-message", message, Copy::value);
  for (const auto& [name, value] : response_metadata_) headers[count++] = header(name, value, Copy::value);
  if (marks_error()) headers[count++] = header(kErrorOriginName, kErrorOriginValue);
  // Which ones it may send instead (gRPC compression, "Specification").
  if (!is_encoding_known()) headers[count++] = header("grpc-accept-encoding", kEncodings);
  const int rv = nghttp2_submit_response(&connection_->session(), stream_id_, headers.data(), count, nullptr);
  ASSERT(rv == 0);
}

// --- who calls ---

std::string Call::peer_text() const { return connection_->stream().peer_text(); }

std::string_view Call::verified_identity() const { return connection_->stream().verified_identity(); }

std::uint64_t Call::connection() const { return connection_->number; }

std::unique_ptr<Call> CallPool::take() {
  if (idle_.empty()) return std::make_unique<Call>();
  std::unique_ptr<Call> call = std::move(idle_.back());
  idle_.pop_back();
  return call;
}

void CallPool::give_back(std::unique_ptr<Call> call) {
  call->end();
  if (idle_.size() < kIdleCallsMax) idle_.push_back(std::move(call));
}

}  // namespace rpc
