// io/tls/session.h: the cryptography of one connection, on memory.
//
//   handshake() … handshake() -> done -> attach() -> read(), write(), finish()
//
// Knows no socket, and during the handshake no stream either: that part runs in jobs, one at a time. io/real/tls has OpenSSL behind it, and
// io/sim a model, in which nothing is secret and everything else is as it is there.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/certificate.h"
#include "io/network.h"

namespace io::tls {

class Session {
 public:
  virtual ~Session() = default;

  // `arrived` is what the other side has sent since the last step. What there is to say, an alert included, stands in output().
  enum class Step : std::uint8_t { more, done, failed };
  virtual Step handshake(std::string_view arrived) = 0;

  // From now on reads come from `wire`, which outlives the session or is the last one attached.
  virtual void attach(Stream& wire) = 0;
  struct Taken {
    std::size_t count = 0;
    enum class Then : std::uint8_t { wait, more, end, failed } then = Then::wait;  // `more`: the buffer was too small
  };
  virtual Taken read(std::span<std::byte> into) = 0;
  virtual bool has_input() const = 0;  // of which the wire does not know any more
  // Encrypts everything, into output(). False: failed.
  virtual bool write(std::span<const std::byte> data) = 0;
  virtual void finish() = 0;  // says that no more comes

  // What the other side has shown. Without a certificate that was verified its name counts for nothing.
  virtual const Certificate& peer() const = 0;
  virtual bool is_verified() const = 0;
  virtual std::string server_name() const = 0;  // that a client asked for

  // To be sent; whoever sent some of it erases that.
  std::string& output() { return output_; }
  const std::string& failure() const { return failure_; }

 protected:
  std::string output_;
  std::string failure_;
};

// What an operator should know although handshakes go on.
struct HandshakeFailure {
  std::string_view message;
  std::string error;
};
using Complaints = std::vector<HandshakeFailure>;

// What this machine shows on one side, that of clients or that of members, and whom it lets in there. Asked in jobs, by several at once.
class Trust {
 public:
  virtual ~Trust() = default;
  virtual base::Result<std::unique_ptr<Session>> accept(Complaints& complaints) = 0;
  virtual base::Result<std::unique_ptr<Session>> dial(const std::string& host, Complaints& complaints) = 0;
  // Once the handshake with a caller is done: his certificate may be good, and he may not come in for all that.
  virtual base::Status let_in(const Session& session, const std::string& caller) = 0;
};

}  // namespace io::tls
