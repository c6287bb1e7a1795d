// io/tls/secure_stream.h: a stream that runs TLS over another stream.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "io/clock.h"
#include "io/loop.h"
#include "io/network.h"
#include "io/observer.h"
#include "io/tls/handshake.h"
#include "io/tls/session.h"

namespace io::tls::inline lockstep_internal {

class SecureStream final : public Stream, private StreamHandler, private HandshakeListener {
 public:
  // Wraps an accepted connection whose handshake is complete. It fails at the end of the session's lifetime.
  SecureStream(Loop& loop, Clock& clock, std::unique_ptr<Stream> wire, std::unique_ptr<Session> session);
  // Dials `address` on `network`, and logs problems to `observer`.
  SecureStream(Loop& loop, Observer& observer, Side& side, Network& network, const Address& address, StreamHandler& handler);
  ~SecureStream() override;

  void set_handler(StreamHandler& handler) override { handler_ = &handler; }
  ReadResult read(std::span<std::byte> into) override;
  std::size_t write(std::span<const std::byte> data) override;
  void finish() override;
  void pause_reading(bool paused) override;
  std::string peer_text() const override { return peer_; }
  std::string_view verified_identity() const override;
  bool is_secure() const override { return true; }

 private:
  void on_readable() override;
  void on_writable() override;
  void on_closed(const base::Error& why) override;
  void on_secured() override;
  void on_refused(const base::Error& why) override;
  void on_complaint(std::string_view message, const std::string& error) override;
  void on_end_of_turn();
  void on_timer();

  bool is_open() const { return session_ != nullptr && !failure_; }
  void serve_reader();
  void schedule_next_turn();
  bool flush();  // true: all output was written
  void fail();

  Loop& loop_;
  Observer* const observer_ = nullptr;  // null: accepted
  StreamHandler* handler_ = nullptr;
  std::string peer_;
  std::unique_ptr<Handshake> handshake_;
  std::unique_ptr<Stream> wire_;  // null during the handshake, like the session
  std::unique_ptr<Session> session_;
  std::optional<base::Error> failure_;

  bool may_read_ = false;  // no short read has happened since the wire was last readable
  bool read_end_ = false;  // the handler has read to the end of the stream
  bool is_paused_ = false;
  bool is_finished_ = false;  // by this side
  bool is_wire_finished_ = false;
  bool wants_to_write_ = false;  // a write was partial, or the stream is not connected yet
  bool is_turn_asked_ = false;
  bool* is_gone_ = nullptr;  // set by the destructor, for the code that called a handler
  Timer timer_{[this] { on_timer(); }};
  EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace io::tls
