#include "io/tls/handshake.h"

#include <array>
#include <utility>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "io/address.h"

namespace io::tls::inline lockstep_internal {

namespace {

// More than one flight of a handshake usually has. A long certificate chain takes more steps.
constexpr std::size_t kHandshakeBytes = 16U << 10U;

}  // namespace

class Handshake::Step final : public HandshakeStep {
 public:
  Step(Handshake& asker, const Address& caller)
      : owner(&asker),
        session(std::move(asker.session_)),
        trust_(asker.side_.trust),
        host_(asker.host_),
        caller_(caller.host),
        arrived_(std::move(asker.arrived_)) {}

  Handshake* owner;  // null: the handshake was destroyed
  std::unique_ptr<Session> session;
  Session::Step result = Session::Step::failed;
  std::string why;
  Complaints complaints;

 private:
  void run() override {
    if (session == nullptr) {
      base::Result<std::unique_ptr<Session>> begun = host_.empty() ? trust_->accept(complaints) : trust_->dial(host_, complaints);
      if (!begun) return fail(begun.error().detail);
      session = std::move(*begun);
    }
    result = session->handshake(arrived_);
    if (result == Session::Step::failed) return fail(session->failure());
    if (result == Session::Step::more || !host_.empty()) return;
    if (const base::Status allowed = trust_->let_in(*session, caller_); !allowed) fail(allowed.error().detail);
  }

  void fail(std::string reason) {
    result = Session::Step::failed;
    why = std::move(reason);
  }

  void on_result(std::unique_ptr<HandshakeStep> /*step*/) override {
    if (owner != nullptr) owner->on_step(*this);
  }

  const std::shared_ptr<Trust> trust_;
  const std::string host_;
  const std::string caller_;
  const std::string arrived_;
};

Handshake::Handshake(Side& side, std::unique_ptr<Stream> accepted, std::string arrived, HandshakeListener& listener)
    : side_(side), listener_(listener), arrived_(std::move(arrived)), stream_(std::move(accepted)) {
  stream_->set_handler(*this);
  if (!arrived_.empty()) take_step();
}

Handshake::Handshake(Side& side, Network& network, const Address& address, HandshakeListener& listener)
    : side_(side),
      listener_(listener),
      host_(address.host.empty() || is_unix_socket(address) ? "localhost" : address.host),
      stream_(network.connect(address, *this)) {}

Handshake::~Handshake() {
  if (step_ != nullptr) step_->owner = nullptr;
}

void Handshake::on_readable() {
  if (step_ != nullptr) return;
  std::array<std::byte, kHandshakeBytes> buffer;
  const ReadResult read = stream_->read(buffer);
  if (read.count == 0) {
    if (read.finished) listener_.on_refused({base::Code::io, "EOF"});
    return;
  }
  arrived_.assign(base::as_text(std::span(buffer).first(read.count)));
  take_step();
}

// The first call means that the stream is connected. The dialing side sends first.
void Handshake::on_writable() {
  if (session_ != nullptr) return send();
  if (step_ == nullptr) take_step();
}

void Handshake::take_step() {
  ASSERT(step_ == nullptr);
  stream_->pause_reading(true);
  const base::Result<Address> caller = parse_address(stream_->peer_text());
  auto step = std::make_unique<Step>(*this, caller ? *caller : Address());
  step_ = step.get();
  side_.queue.submit(std::move(step));
}

void Handshake::on_step(Step& step) {
  step_ = nullptr;
  session_ = std::move(step.session);
  const Session::Step result = step.result;
  for (const HandshakeFailure& complaint : step.complaints) listener_.on_complaint(complaint.message, complaint.error);
  if (session_ != nullptr) send();
  if (result == Session::Step::failed) return listener_.on_refused({base::Code::invalid, step.why});
  stream_->pause_reading(false);
  if (result == Session::Step::done) listener_.on_secured();
}

void Handshake::send() {
  std::string& output = session_->output();
  if (!output.empty()) output.erase(0, stream_->write(base::as_bytes(output)));
}

}  // namespace io::tls
