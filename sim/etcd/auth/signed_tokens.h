// sim/etcd/auth/signed_tokens.h: JWT signing keys for simulated members, a reader for a JWT's claims, and forged JWTs.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "core/etcd/token_provider.h"

namespace sim::etcd::inline lockstep_internal {

// The values of the size `signed_tokens`. Both algorithms are deterministic, so runs are reproducible.
enum class Signing : std::uint8_t { none, hs256, ed25519 };

// Returns null for `none`.
std::shared_ptr<const ::etcd::TokenProvider> make_signer(Signing signing, base::Duration ttl);

// Decodes the claims without checking the signature, and without the server's code. Returns nullopt if the token is not a JWT.
std::optional<::etcd::TokenClaims> claims_in(std::string_view token);

// Returns a token that every member must reject; `which` selects the forgery. Requires: claims_in(token).
std::string forged(std::string_view token, std::uint64_t which);

}  // namespace sim::etcd
