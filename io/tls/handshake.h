// io/tls/handshake.h: runs the TLS handshake on one stream.
//
// The loop transfers the bytes. A thread of the HandshakeQueue does the rest: it checks the certificate files, creates and verifies
// signatures, and decides whether to admit the remote side (TLS reference §3).
#pragma once

#include <memory>
#include <string>

#include "core/base/result.h"
#include "io/network.h"
#include "io/tls/handshake_queue.h"
#include "io/tls/session.h"

namespace io::tls::inline lockstep_internal {

// The state shared by all client handshakes, or by all peer handshakes.
struct Side {
  // `name` is "client" or "peer", and appears in log lines.
  Side(std::string_view called, std::shared_ptr<Trust> shown, io::Workers& workers)
      : name(called), trust(std::move(shown)), queue(workers, "tls-" + name) {}

  const std::string name;
  const std::shared_ptr<Trust> trust;  // shared with steps, which may outlive their handshake
  HandshakeQueue queue;
};

class HandshakeListener {
 public:
  // Both are called on the loop, and may destroy the handshake.
  virtual void on_secured() = 0;
  // The session's output() holds the alert for the remote side, if there is one.
  virtual void on_refused(const base::Error& why) = 0;
  // A problem that should be logged. The handshake continues.
  virtual void on_complaint(std::string_view message, const std::string& error) = 0;

 protected:
  ~HandshakeListener() = default;
};

class Handshake final : private StreamHandler {
 public:
  // Starts the handshake on an accepted stream, from which `arrived` has already been read.
  Handshake(Side& side, std::unique_ptr<Stream> accepted, std::string arrived, HandshakeListener& listener);
  // Dials `address` on `network`.
  Handshake(Side& side, Network& network, const Address& address, HandshakeListener& listener);
  Handshake(const Handshake&) = delete;
  Handshake& operator=(const Handshake&) = delete;
  ~Handshake();

  const Stream& stream() const { return *stream_; }
  const Session* session() const { return session_.get(); }  // null: no session was created
  // Call these after on_secured() or on_refused().
  std::unique_ptr<Stream> take_stream() { return std::move(stream_); }
  std::unique_ptr<Session> take_session() { return std::move(session_); }

 private:
  class Step;

  void on_readable() override;
  void on_writable() override;
  void on_closed(const base::Error& why) override { listener_.on_refused(why); }
  void take_step();
  void on_step(Step& step);
  void send();

  Side& side_;
  HandshakeListener& listener_;
  const std::string host_;            // the dialled host; empty: accepted
  std::unique_ptr<Session> session_;  // owned by the step while one runs
  std::string arrived_;
  Step* step_ = nullptr;
  std::unique_ptr<Stream> stream_;
};

}  // namespace io::tls
