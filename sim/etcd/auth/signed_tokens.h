// sim/etcd/auth/signed_tokens.h: the keys with which members of a run sign tokens (JWT), what such a token claims, and forgeries of one.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "core/etcd/token_provider.h"

namespace sim::etcd {

// As the size `signed_tokens` has them. Both sign without chance, so runs repeat.
enum class Signing : std::uint8_t { none, hs256, ed25519 };

// Null for `none`.
std::shared_ptr<const ::etcd::TokenProvider> make_signer(Signing signing, base::Duration ttl);

// Read without a look at the signature, and without the members' code. nullopt: it is no signed token.
std::optional<::etcd::TokenClaims> claims_in(std::string_view token);

// One of several tokens that no member may take, by `which`. Requires: claims_in(token).
std::string forged(std::string_view token, std::uint64_t which);

}  // namespace sim::etcd
