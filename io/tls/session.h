// io/tls/session.h: the interface to the cryptography of one TLS connection.
//
//   handshake() … handshake() -> done -> attach() -> read(), write(), finish()
//
// A session uses no socket, and during the handshake no stream either, because handshake steps run in jobs, one at a time. io/real/tls
// implements it with OpenSSL. io/sim has a model that behaves the same but encrypts nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"
#include "io/certificate.h"
#include "io/network.h"

namespace io::tls::inline lockstep_internal {

class Session {
 public:
  virtual ~Session() = default;

  // `arrived` is the input since the last step. The bytes to send, including any alert, are appended to output().
  enum class Step : std::uint8_t { more, done, failed };
  virtual Step handshake(std::string_view arrived) = 0;

  // Makes reads come from `wire`, which must outlive the session or be replaced by another attach().
  virtual void attach(Stream& wire) = 0;
  struct Taken {
    std::size_t count = 0;
    enum class Then : std::uint8_t { wait, more, end, failed } then = Then::wait;  // `more`: the buffer was too small
  };
  virtual Taken read(std::span<std::byte> into) = 0;
  virtual bool has_input() const = 0;  // buffered in the session, no longer in the wire
  // Encrypts all of `data` into output(). Returns false on failure.
  virtual bool write(std::span<const std::byte> data) = 0;
  virtual void finish() = 0;  // sends close_notify

  // The remote side's certificate. Its names must not be trusted unless it was verified.
  virtual const Certificate& peer() const = 0;
  virtual bool is_verified() const = 0;
  virtual std::string server_name() const = 0;  // the name that the client requested (SNI)

  // The bytes to send. The caller erases what it has sent.
  std::string& output() { return output_; }
  const std::string& failure() const { return failure_; }
  // After the handshake of an accepted connection: how long it may stay open, if there is a limit.
  std::optional<base::Duration> lifetime() const { return lifetime_; }

 protected:
  std::string output_;
  std::string failure_;
  std::optional<base::Duration> lifetime_;
};

// A problem that should be logged although handshakes continue.
struct HandshakeFailure {
  std::string_view message;
  std::string error;
};
using Complaints = std::vector<HandshakeFailure>;

// This machine's certificate and admission rules, for either clients or peers. Several jobs may call it concurrently.
class Trust {
 public:
  virtual ~Trust() = default;
  virtual base::Result<std::unique_ptr<Session>> accept(Complaints& complaints) = 0;
  virtual base::Result<std::unique_ptr<Session>> dial(const std::string& host, Complaints& complaints) = 0;
  // Called after the handshake with a client. It may reject the client even though its certificate is valid.
  virtual base::Status let_in(const Session& session, const std::string& caller) = 0;
};

}  // namespace io::tls
