// core/etcd/token_provider.h: the interface for self-contained auth tokens, such as JWTs.
//
// Without a provider a member issues simple tokens, which all members remember (behaviour reference §6.4).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "core/etcd/errors.h"
#include "core/node/credential.h"

namespace etcd::inline lockstep_internal {

using node::Credential;

struct TokenClaims {
  Credential credential;
  base::WallTime expires;
};

// Several threads call both functions concurrently, so neither may read a clock or any mutable state.
class TokenProvider {
 public:
  virtual ~TokenProvider() = default;
  // Writes a token for an authenticated user into `token`, or returns the error. Runs on a worker thread, so it may be slow.
  virtual std::optional<ErrorId> issue(const Credential& credential, base::WallTime now, std::string& token) const = 0;
  // Returns the claims if this provider issued the token and it is valid at `now`. Runs on the event loop, which caches the result.
  virtual std::optional<TokenClaims> read(std::string_view token, base::WallTime now) const = 0;
};

}  // namespace etcd
