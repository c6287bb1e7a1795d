#include "core/etcd/auth/jwt.h"

#include <algorithm>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/etcd/errors.h"

namespace etcd::inline lockstep_internal {

namespace {

constexpr std::int64_t kSecond = 1'000'000'000;

// Other programs write 7 as 7.0.
std::optional<std::uint64_t> revision_in(const nlohmann::json& claims) {
  const auto found = claims.find("revision");
  if (found == claims.end()) return std::nullopt;
  if (found->is_number_unsigned()) return found->get<std::uint64_t>();
  constexpr double kExactMax = 9007199254740992.0;
  if (!found->is_number_float() || !(found->get<double>() >= 0 && found->get<double>() <= kExactMax)) return std::nullopt;
  return static_cast<std::uint64_t>(found->get<double>());
}

class JwtProvider final : public TokenProvider {
 public:
  JwtProvider(const node::JwtMethod& method, node::JwtKeys keys, base::Duration ttl) : method_(method), keys_(std::move(keys)), ttl_(ttl) {}

  std::optional<ErrorId> issue(const node::Credential& credential, base::WallTime now, std::string& token) const override {
    if (!keys_.can_sign) return ErrorId::verify_only_key;
    const nlohmann::json header = {{"alg", method_.name}, {"typ", "JWT"}};
    const nlohmann::json claims = {
        {"username", credential.user}, {"revision", credential.auth_revision}, {"exp", (now.nanoseconds + ttl_.count()) / kSecond}};
    std::string text = url_base64(header.dump()) + "." + url_base64(claims.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
    const std::optional<std::string> signature = jwt_signature(method_, *keys_.key, text);
    if (!signature) return ErrorId::auth_failed;
    token = std::move(text) + "." + url_base64(*signature);
    return std::nullopt;
  }

  std::optional<TokenClaims> read(std::string_view token, base::WallTime now) const override {
    nlohmann::json claims;
    const std::optional<base::WallTime> expires = node::verify_jwt(method_, *keys_.key, token, now, claims);
    if (!expires) return std::nullopt;
    const auto user = claims.find("username");
    const std::optional<std::uint64_t> revision = revision_in(claims);
    if (user == claims.end() || !user->is_string() || !revision) return std::nullopt;
    return TokenClaims{{user->get<std::string>(), *revision}, *expires};
  }

 private:
  const node::JwtMethod& method_;
  const node::JwtKeys keys_;
  const base::Duration ttl_;
};

}  // namespace

base::Result<std::shared_ptr<const TokenProvider>> make_jwt_provider(const JwtOptions& options) {
  const base::Result<const node::JwtMethod*> method = node::require_jwt_method(options.method);
  if (!method) return base::fail(base::Code::invalid, std::string(kInvalidAuthOptions) + ": " + method.error().detail);
  base::Result<node::JwtKeys> keys = read_jwt_keys(**method, options.private_key, options.public_key);
  if (!keys) return base::fail(keys.error());
  constexpr base::Duration kTtlMax = std::chrono::hours(100 * 365 * 24);  // keeps the expiry time from overflowing
  return std::make_shared<JwtProvider>(**method, std::move(*keys), std::clamp(options.ttl, -kTtlMax, kTtlMax));
}

}  // namespace etcd
