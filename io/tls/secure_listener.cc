#include "io/tls/secure_listener.h"

#include <array>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/text.h"
#include "io/tls/replayed_stream.h"
#include "io/tls/secure_stream.h"

namespace io::tls::inline lockstep_internal {

namespace {

constexpr base::Duration kHandshakeTimeout = std::chrono::seconds(10);
constexpr base::Duration kLingerTimeout = std::chrono::seconds(1);

// Matches HTTP/1 and the HTTP/2 preface. A TLS handshake begins with the byte 22.
bool is_http(std::string_view opening) { return opening.front() >= 'A' && opening.front() <= 'Z'; }

}  // namespace

// A connection that has not been admitted yet.
//
//   opening -> handshake -> (admitted) | leaving
//
// `leaving` keeps reading briefly. Closing with unread input would reset the connection, and the client could lose the alert.
class SecureListener::Arrival final : private StreamHandler, private HandshakeListener {
 public:
  Arrival(SecureListener& owner, std::uint64_t number, std::unique_ptr<Stream> stream)
      : owner_(owner), number_(number), peer_(stream->peer_text()) {
    owner_.world_.clock.arm(timer_, owner_.world_.clock.now() + kHandshakeTimeout);
    if (owner_.security_ == Security::clients_or_none) {
      stream_ = std::move(stream);
      stream_->set_handler(*this);
    } else {
      begin(std::move(stream), "");
    }
  }

 private:
  void begin(std::unique_ptr<Stream> stream, std::string arrived) {
    handshake_ = std::make_unique<Handshake>(owner_.side_, std::move(stream), std::move(arrived), static_cast<HandshakeListener&>(*this));
  }

  // --- before the handshake, and after it failed ---
  void on_readable() override {
    std::array<std::byte, 4096> buffer;
    const ReadResult read = stream_->read(buffer);
    if (read.finished) return owner_.forget(number_);
    if (read.count == 0 || is_leaving_) return;
    std::string opening(base::as_text(std::span(buffer).first(read.count)));
    if (!is_http(opening)) return begin(std::move(stream_), std::move(opening));
    hand_to_handler(std::make_unique<ReplayedStream>(owner_.world_.loop, std::move(stream_), std::move(opening)));
  }
  void on_writable() override { write_alert(); }
  void on_closed(const base::Error& /*why*/) override { owner_.forget(number_); }
  void on_timer() {
    if (handshake_ != nullptr) log_rejection("the TLS handshake timed out after 10 seconds", Level::debug);
    owner_.forget(number_);
  }

  // --- the handshake ---
  void on_secured() override {
    std::unique_ptr<Stream> wire = handshake_->take_stream();
    hand_to_handler(std::make_unique<SecureStream>(owner_.world_.loop, owner_.world_.clock, std::move(wire), handshake_->take_session()));
  }
  void on_refused(const base::Error& why) override {
    // A probe that only checks whether the port is open deserves no warning.
    log_rejection(why.detail, why.detail == "EOF" ? Level::debug : Level::warn);
    stream_ = handshake_->take_stream();
    const std::unique_ptr<Session> session = handshake_->take_session();
    if (session == nullptr || why.code == base::Code::io) return owner_.forget(number_);
    last_words_ = session->output();
    is_leaving_ = true;
    stream_->set_handler(*this);
    stream_->pause_reading(false);
    owner_.world_.clock.arm(timer_, owner_.world_.clock.now() + kLingerTimeout);
    write_alert();
  }
  void on_complaint(std::string_view message, const std::string& error) override {
    owner_.world_.observer.log(Level::warn, message, {{"error", std::string_view(error)}});
  }

  void write_alert() {
    last_words_.erase(0, stream_->write(base::as_bytes(last_words_)));
    if (last_words_.empty() && !std::exchange(is_finished_, true)) stream_->finish();
  }

  void hand_to_handler(std::unique_ptr<Stream> stream) {
    ListenHandler& handler = owner_.handler_;
    owner_.forget(number_);
    handler.on_accept(std::move(stream));
  }

  void log_rejection(const std::string& error, Level level) const {
    const Session* const session = handshake_->session();
    const std::string server_name = session == nullptr ? "" : session->server_name();
    const std::string addresses = session == nullptr ? "" : base::joined(session->peer().ip_addresses, ",");
    const std::string names = session == nullptr ? "" : base::joined(session->peer().dns_names, ",");
    owner_.world_.observer.log(level, "rejected connection on " + owner_.side_.name + " endpoint",
                               {{"remote-addr", std::string_view(peer_)},
                                {"server-name", std::string_view(server_name)},
                                {"ip-addresses", std::string_view(addresses)},
                                {"dns-names", std::string_view(names)},
                                {"error", std::string_view(error)}});
  }

  SecureListener& owner_;
  const std::uint64_t number_;
  const std::string peer_;
  std::unique_ptr<Stream> stream_;  // null during the handshake
  std::unique_ptr<Handshake> handshake_;
  std::string last_words_;
  bool is_leaving_ = false;
  bool is_finished_ = false;
  Timer timer_{[this] { on_timer(); }};
};

SecureListener::SecureListener(const World& world, Side& side, Security security, ListenHandler& handler)
    : world_(world), side_(side), security_(security), handler_(handler) {}
SecureListener::~SecureListener() = default;

base::Status SecureListener::open(const Address& address) {
  base::Result<std::unique_ptr<Listener>> listener = world_.network.listen({address.host, address.port}, *this);
  if (!listener) return base::fail(listener.error());
  listener_ = std::move(*listener);
  return {};
}

Address SecureListener::address() const {
  Address address = listener_->address();
  address.security = security_;
  return address;
}

void SecureListener::forget(std::uint64_t number) { arrivals_.erase(number); }

void SecureListener::on_accept(std::unique_ptr<Stream> stream) {
  const std::uint64_t number = next_number_++;
  arrivals_.emplace(number, std::make_unique<Arrival>(*this, number, std::move(stream)));
}

}  // namespace io::tls
