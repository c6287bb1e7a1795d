#include "io/tls/secure_stream.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/release.h"
#include "io/work_list.h"

namespace io::tls::inline lockstep_internal {

namespace {

// The most that is encrypted before it is written to the wire.
constexpr std::size_t kPieceBytes = 256U << 10U;
// An idle connection keeps a buffer of this size.
constexpr std::size_t kKeptBytes = 4U << 10U;

std::uint64_t kilobytes(std::size_t size) { return (size + 1023) / 1024; }

}  // namespace

SecureStream::SecureStream(Loop& loop, Clock& clock, std::unique_ptr<Stream> wire, std::unique_ptr<Session> session)
    : loop_(loop), peer_(wire->peer_text()), wire_(std::move(wire)), session_(std::move(session)) {
  wire_->set_handler(*this);
  session_->attach(*wire_);
  if (const std::optional<base::Duration> lifetime = session_->lifetime()) clock.arm(timer_, clock.now() + *lifetime);
  // Application data may have arrived with the end of the handshake.
  if ((may_read_ = session_->has_input())) schedule_next_turn();
}

SecureStream::SecureStream(Loop& loop, Observer& observer, Side& side, Network& network, const Address& address, StreamHandler& handler)
    : loop_(loop),
      observer_(&observer),
      handler_(&handler),
      peer_(to_text(address)),
      handshake_(std::make_unique<Handshake>(side, network, address, static_cast<HandshakeListener&>(*this))),
      wants_to_write_(true) {}

SecureStream::~SecureStream() {
  if (is_gone_ != nullptr) *is_gone_ = true;
  if (!is_open() || is_finished_) return;
  session_->finish();
  flush();
}

std::string_view SecureStream::verified_identity() const {
  return session_ != nullptr && session_->is_verified() ? std::string_view(session_->peer().common_name) : std::string_view();
}

// --- the handshake of a stream that was dialled -----------------------------------------------------------

void SecureStream::on_secured() {
  wire_ = handshake_->take_stream();
  session_ = handshake_->take_session();
  peer_ = wire_->peer_text();
  wire_->set_handler(*this);
  session_->attach(*wire_);
  may_read_ = session_->has_input();
  schedule_next_turn();
  wire_->pause_reading(is_paused_);
  if (is_finished_) {
    is_finished_ = false;
    finish();
  }
}

void SecureStream::on_refused(const base::Error& why) {
  if (failure_) return;
  failure_ = base::Error{why.code, why.detail.starts_with("connect ") ? why.detail : "connect " + peer_ + ": " + why.detail};
  schedule_next_turn();
}

void SecureStream::on_complaint(std::string_view message, const std::string& error) {
  observer_->log(Level::warn, message, {{"address", std::string_view(peer_)}, {"error", std::string_view(error)}});
}

// --- inputs ---------------------------------------------------------------------------------------------

void SecureStream::on_readable() {
  may_read_ = true;
  serve_reader();
}

void SecureStream::serve_reader() {
  if (!is_open() || !may_read_ || is_paused_ || read_end_) return;
  ASSERT(handler_ != nullptr);  // set before the turn of on_accept() ended
  bool is_gone = false;
  is_gone_ = &is_gone;
  handler_->on_readable();
  if (is_gone) return;
  is_gone_ = nullptr;
  // The wire does not signal data that the session has already buffered.
  if (is_open() && may_read_ && !is_paused_ && !read_end_) schedule_next_turn();
}

void SecureStream::on_writable() {
  if (!is_open() || !flush() || !std::exchange(wants_to_write_, false)) return;
  handler_->on_writable();
}

void SecureStream::on_closed(const base::Error& why) {
  if (failure_) return;  // on_end_of_turn() reports it
  failure_ = why;
  handler_->on_closed(why);
}

void SecureStream::on_timer() {
  if (failure_) return;
  failure_ = base::Error{base::Code::io, peer_ + ": tls: the client's certificate has expired"};
  schedule_next_turn();
}

void SecureStream::schedule_next_turn() {
  if (std::exchange(is_turn_asked_, true)) return;
  loop_.on_next_turn(hook_);
}

void SecureStream::on_end_of_turn() {
  is_turn_asked_ = false;
  if (failure_) {
    handshake_.reset();
    const base::Error why = *failure_;  // the handler may destroy this stream
    return handler_->on_closed(why);
  }
  bool is_gone = false;
  if (handshake_ != nullptr) {
    handshake_.reset();
    is_gone_ = &is_gone;
    wants_to_write_ = false;
    handler_->on_writable();
    if (is_gone) return;
    is_gone_ = nullptr;
  }
  serve_reader();
}

// --- calls ----------------------------------------------------------------------------------------------

ReadResult SecureStream::read(std::span<std::byte> into) {
  if (!is_open()) return {};
  if (read_end_) return {0, true};
  const Session::Taken taken = session_->read(into);
  loop_.budget().pay(Work::kilobyte, kilobytes(taken.count));
  may_read_ = taken.then == Session::Taken::Then::more;
  read_end_ = taken.then == Session::Taken::Then::end;
  if (taken.then == Session::Taken::Then::failed) fail();
  else flush();  // reading may have produced output
  return {taken.count, read_end_};
}

std::size_t SecureStream::write(std::span<const std::byte> data) {
  ASSERT(!is_finished_);
  std::size_t taken = 0;
  while (is_open() && taken < data.size() && flush()) {
    const std::span<const std::byte> piece = data.subspan(taken, std::min(data.size() - taken, kPieceBytes));
    if (!session_->write(piece)) {
      fail();
      break;
    }
    taken += piece.size();
    loop_.budget().pay(Work::kilobyte, kilobytes(piece.size()));
  }
  if (taken < data.size()) wants_to_write_ = true;
  else if (is_open()) flush();
  return taken;
}

bool SecureStream::flush() {
  std::string& output = session_->output();
  if (!output.empty()) output.erase(0, wire_->write(base::as_bytes(output)));
  if (!output.empty()) return false;
  if (output.capacity() > kKeptBytes) base::release(output);
  if (is_finished_ && !std::exchange(is_wire_finished_, true)) wire_->finish();
  return true;
}

void SecureStream::finish() {
  if (std::exchange(is_finished_, true) || !is_open()) return;
  session_->finish();
  flush();
}

void SecureStream::pause_reading(bool paused) {
  is_paused_ = paused;
  if (!is_open()) return;
  wire_->pause_reading(paused);
  if (!paused && may_read_ && !read_end_) schedule_next_turn();
}

void SecureStream::fail() {
  failure_ = base::Error{base::Code::io, peer_ + ": " + session_->failure()};
  std::string& alert = session_->output();
  if (!alert.empty() && !is_finished_) alert.erase(0, wire_->write(base::as_bytes(alert)));
  schedule_next_turn();
}

}  // namespace io::tls
