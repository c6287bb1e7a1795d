// core/node/redaction/redaction.h: redacts the credentials in the headers and query strings of all requests that a member reads.
//
// A replay of the redacted bytes takes the same path: lengths are unchanged, and the replay hook has recorded each decision that depended
// on the real bytes (io/replay_hook.h). An application derives from this class to add headers, or to redact bodies.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "core/node/redaction/placeholder.h"
#include "io/redaction.h"

namespace node::redaction::inline lockstep_internal {

// Is fed one message after the other.
class MessagesRedactor : public io::Redactor {
 public:
  virtual void begin_message() {}
};

// Redacts the body of a gRPC call, in which each message follows a flag and a length.
std::unique_ptr<io::Redactor> grpc_redactor(Placeholder& placeholder, std::unique_ptr<MessagesRedactor> messages);

// What the body of a request holds, in numbers that the application defines. The default is that of an unknown path, and of HTTP/1.
struct Body {
  std::uint8_t kind = 0;
  std::uint8_t schema = 0;
};

class Redaction : public io::Redaction {
 public:
  explicit Redaction(Scope scope) : placeholder_(scope) {}
  virtual ~Redaction() = default;

  std::unique_ptr<io::Redactor> open(Origin origin) final;
  bool has_redacted() const final { return placeholder_.has_redacted(); }
  std::string_view obstacle() const final { return placeholder_.obstacle(); }
  std::uint64_t take_unpaid_kilobytes() final { return placeholder_.take_unpaid_kilobytes(); }
  Placeholder& placeholder() { return placeholder_; }

  // Requires: the name is in lower case. Over HTTP/2, a name of less than five letters may count as harmless.
  virtual bool is_secret_header(std::string_view name) const {
    return name.ends_with("token") || name.ends_with("authorization") || name == "cookie" || name == "sec-websocket-protocol";
  }
  virtual Body body_of(std::string_view /*path*/) const { return {}; }
  // Returns null if the body needs no redaction.
  virtual std::unique_ptr<io::Redactor> open_body(Body /*body*/) { return nullptr; }

 protected:
  Placeholder placeholder_;
};

}  // namespace node::redaction
