// lockstep/authentication.h: identifies a client before its request reaches the log (Service::authenticate_with).
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "lockstep/context.h"
#include "lockstep/result.h"

namespace lockstep {

// The credentials of one call: its gRPC metadata, or its HTTP headers.
class Metadata {
 public:
  using Lookup = std::function<std::optional<std::string_view>(std::string_view name)>;
  explicit Metadata(Lookup lookup) : lookup_(std::move(lookup)) {}

  // Returns the value of a header, or nullopt if the call has none. `name` is in lower case. It must begin with `x-` and have five characters
  // or more, or end with `authorization`, `token` or `api-key`, because flight recordings redact these headers. With any other name the
  // call fails.
  std::optional<std::string_view> get(std::string_view name) const { return lookup_(name); }
  // Returns the token from `authorization: Bearer TOKEN`, or from `token: TOKEN`, which etcd's clients send. The result is empty if the
  // call has no token.
  std::string_view bearer_token() const;

  // The common name in the client's verified TLS certificate. It is empty if the client has no such certificate.
  std::string_view certificate_name;
  // The current date and time according to this member's clock.
  std::chrono::sys_time<Duration> wall_time;

 private:
  Lookup lookup_;
};

// Returns the name that handlers see as `at.caller`, or the error that the client gets. It runs on the event loop of the member that
// receives the call, so it must not block. It cannot use tables. The name and the error are stored, so they must not contain credentials.
using Authenticator = std::function<Result<std::string>(const Metadata& metadata)>;

struct JwtOptions {
  // The signature algorithm: RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384, ES512, EdDSA, HS256, HS384 or HS512.
  std::string sign_method = "RS256";
  // The path of a PEM file with a public key or a certificate. For the HS methods the whole file is the secret, including a final newline.
  std::string key_file = {};
  // The claim that names the caller.
  std::string caller_claim = "sub";
  // If set, a token must have this `iss`.
  std::string issuer = {};
  // If set, a token's `aud` must include it. Otherwise a token must have no `aud`.
  std::string audience = {};
};

// Returns an authenticator that accepts bearer tokens that are signed with the key and currently valid. It reads the file once. The error
// says what is wrong with the options.
Result<Authenticator> jwt_authenticator(const JwtOptions& options);

}  // namespace lockstep
