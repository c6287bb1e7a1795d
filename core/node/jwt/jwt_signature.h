// core/node/jwt/jwt_signature.h: the JWT signature algorithms (RFC 7518 §3, RFC 8037 §3.1).
#pragma once

#include <openssl/evp.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace node::inline lockstep_internal {

enum class JwtFamily : std::uint8_t { secret, rsa, rsa_pss, curve, edwards };

struct JwtMethod {
  std::string_view name;  // as written in tokens and in --auth-token
  JwtFamily family;
  const EVP_MD* (*digest)();  // null if the algorithm has a built-in digest
  std::string_view curve;     // OpenSSL's name
  std::size_t number_bytes;   // ECDSA: the size of each of a signature's two numbers
};

// Returns null for an unknown name, and for `none`.
const JwtMethod* find_jwt_method(std::string_view name);

struct FreeJwtKey {
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
};
using JwtKey = std::unique_ptr<EVP_PKEY, FreeJwtKey>;

// Both functions are thread-safe, and require a key that fits the method.
//
// Signing returns nullopt if the key is too short for the method, or has no private part.
std::optional<std::string> jwt_signature(const JwtMethod& method, EVP_PKEY& key, std::string_view text);
bool is_jwt_signature(const JwtMethod& method, EVP_PKEY& key, std::string_view text, std::string_view signature);

}  // namespace node
