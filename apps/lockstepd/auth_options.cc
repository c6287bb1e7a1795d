#include "apps/lockstepd/auth_options.h"

#include <algorithm>
#include <utility>

#include "apps/lib/hosting/settings/small_file.h"
#include "apps/lib/hosting/settings/values.h"
#include "core/etcd/auth/jwt.h"
#include "core/etcd/auth/no_tokens.h"
#include "core/etcd/auth/passwords.h"
#include "core/node/jwt/jwt_keys.h"

namespace lockstepd {
namespace {

constexpr std::string_view kJwtOptions[] = {"sign-method", "priv-key", "pub-key", "ttl"};

std::unexpected<Refusal> bad_auth(const std::string& why) {
  return refuse(ExitCode::failed, std::string(etcd::kInvalidAuthOptions) + ": " + why);
}

Parsed<etcd::JwtKeyFile> read_key_file(const std::string& name) {
  if (name.empty()) return etcd::JwtKeyFile{};
  base::Result<std::string> bytes = read_small_file(name);
  if (!bytes) return bad_auth("read " + name + ": " + bytes.error().detail);
  return etcd::JwtKeyFile{name, std::move(*bytes)};
}

Parsed<std::shared_ptr<const etcd::TokenProvider>> read_jwt(const etcd::TokenOptions& token_options, std::vector<std::string>& warnings) {
  etcd::JwtOptions options;
  options.method = token_options.get("sign-method");
  if (const std::string ttl = token_options.get("ttl"); !ttl.empty()) {
    const std::optional<base::Duration> duration = parse_duration(ttl);
    if (!duration) return bad_auth("ttl `" + ttl + "` is not a duration such as 5m");
    options.ttl = *duration;
    if (options.ttl < std::chrono::seconds(1))
      warnings.push_back("--auth-token: with ttl=" + ttl + ", tokens expire immediately; use a ttl of at least 1s");
  }
  for (const bool is_private : {true, false}) {
    Parsed<etcd::JwtKeyFile> file = read_key_file(token_options.get(is_private ? "priv-key" : "pub-key"));
    if (!file) return std::unexpected(file.error());
    (is_private ? options.private_key : options.public_key) = std::move(*file);
  }
  for (const auto& [name, value] : token_options.values) {
    if (std::find(std::begin(kJwtOptions), std::end(kJwtOptions), name) == std::end(kJwtOptions)) {
      warnings.push_back("unknown JWT options: " + name);
    }
  }
  base::Result<std::shared_ptr<const etcd::TokenProvider>> provider = etcd::make_jwt_provider(options);
  if (!provider) return refuse(ExitCode::failed, provider.error().detail);
  const std::string weak = node::weak_secret_warning(*node::find_jwt_method(options.method), options.private_key);
  if (!weak.empty()) warnings.push_back(weak);
  return std::move(*provider);
}

// Returns null for simple tokens.
Parsed<std::shared_ptr<const etcd::TokenProvider>> read_tokens(std::string_view text, std::vector<std::string>& warnings) {
  const base::Result<etcd::TokenOptions> token_options = etcd::parse_token_options(text);
  if (!token_options) return refuse(ExitCode::failed, token_options.error().detail);
  if (token_options->kind == "simple") return std::shared_ptr<const etcd::TokenProvider>();
  if (token_options->kind.empty()) return std::make_shared<etcd::NoTokens>();
  if (token_options->kind == "jwt") return read_jwt(*token_options, warnings);
  return bad_auth("--auth-token `" + token_options->kind + "` is neither simple nor jwt");
}

}  // namespace

Parsed<etcd::AuthConfig> read_auth(const Settings& settings, std::vector<std::string>& warnings) {
  etcd::AuthConfig auth;
  const std::uint64_t cost = parse_count(settings.get("bcrypt-cost")).value_or(0);
  if (cost >= etcd::kBcryptCostMin && cost <= etcd::kBcryptCostMax) {
    auth.bcrypt_cost = static_cast<unsigned>(cost);
  } else {
    warnings.push_back("--bcrypt-cost " + std::to_string(cost) + " is outside the range 4 to 31; using cost " +
                       std::to_string(auth.bcrypt_cost));
  }
  constexpr std::uint64_t kTtlSecondsMax = 100U * 365 * 24 * 3600;  // keeps the expiry time from overflowing
  const std::uint64_t ttl = std::min(parse_count(settings.get("auth-token-ttl")).value_or(0), kTtlSecondsMax);
  if (ttl > 0) auth.token_ttl = std::chrono::seconds(ttl);
  auth.has_users_of_certificates = parse_boolean(settings.get("client-cert-auth")).value_or(false);
  Parsed<std::shared_ptr<const etcd::TokenProvider>> tokens = read_tokens(settings.get("auth-token"), warnings);
  if (!tokens) return std::unexpected(tokens.error());
  auth.tokens = std::move(*tokens);
  return auth;
}

}  // namespace lockstepd
