#include "sim/etcd/auth/signed_tokens.h"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/base/assert.h"
#include "core/etcd/auth/jwt.h"
#include "core/rpc/base64.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

constexpr std::string_view kSigningSeed = "a key for simulated members only";  // 32 bytes

// PKCS#8 (RFC 8410): a fixed prefix, then the seed. The 48 bytes need no base64 padding.
std::string ed25519_file() {
  constexpr std::string_view kHead("\x30\x2e\x02\x01\x00\x30\x05\x06\x03\x2b\x65\x70\x04\x22\x04\x20", 16);
  const std::string label = " PRIVATE KEY-----\n";
  return "-----BEGIN" + label + rpc::base64_encode(std::string(kHead) + std::string(kSigningSeed)) + "\n-----END" + label;
}

std::shared_ptr<const ::etcd::TokenProvider> signer_of(Signing signing, base::Duration ttl) {
  const bool is_hs256 = signing == Signing::hs256;
  auto provider =
      ::etcd::make_jwt_provider({is_hs256 ? "HS256" : "EdDSA", {"key", is_hs256 ? std::string(kSigningSeed) : ed25519_file()}, {}, ttl});
  ASSERT(provider.has_value());
  return std::move(*provider);
}

// OpenSSL reads its configuration on first use. That happens in the first run of a process, which is only a warm-up.
bool load_openssl() {
  for (const Signing signing : {Signing::hs256, Signing::ed25519}) {
    const auto signer = signer_of(signing, std::chrono::seconds(1));
    std::string token;
    static_cast<void>(signer->issue({"root", 1}, {}, token));
    static_cast<void>(signer->read(token, {}));
  }
  return true;
}

nlohmann::json claims_part(std::string_view token) {
  const std::size_t begin = token.find('.') + 1;
  return nlohmann::json::parse(::etcd::from_url_base64(token.substr(begin, token.rfind('.') - begin)).value_or(""), nullptr, false);
}

}  // namespace

std::shared_ptr<const ::etcd::TokenProvider> make_signer(Signing signing, base::Duration ttl) {
  [[maybe_unused]] static const bool kIsLoaded = load_openssl();
  return signing == Signing::none ? nullptr : signer_of(signing, ttl);
}

std::optional<::etcd::TokenClaims> claims_in(std::string_view token) {
  constexpr std::int64_t kNanoseconds = 1'000'000'000;
  if (std::ranges::count(token, '.') != 2) return std::nullopt;
  nlohmann::json claims = claims_part(token);
  if (!claims.is_object() || !claims["username"].is_string() || !claims["revision"].is_number_unsigned() ||
      !claims["exp"].is_number_unsigned()) {
    return std::nullopt;
  }
  return ::etcd::TokenClaims{{claims["username"], claims["revision"]}, {claims["exp"].get<std::int64_t>() * kNanoseconds}};
}

std::string forged(std::string_view token, std::uint64_t which) {
  const std::string head(token.substr(0, token.find('.')));
  const std::string signed_part(token.substr(0, token.rfind('.')));
  const std::string signature(token.substr(signed_part.size()));  // with its dot
  nlohmann::json claims = claims_part(token);
  claims["exp"] = claims["exp"].get<std::int64_t>() + 1000;
  switch (which % 5) {
    case 0: return head + "." + ::etcd::url_base64(claims.dump()) + signature;
    case 1: return ::etcd::url_base64(R"({"alg":"none"})") + signed_part.substr(head.size()) + ".";
    case 2: return signed_part + ".";
    case 3: return signed_part + signature.substr(0, 21);  // its first 15 bytes
    default: return signed_part + (signature[1] == 'A' ? ".B" : ".A") + signature.substr(2);
  }
}

}  // namespace sim::etcd
