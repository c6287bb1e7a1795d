// Defines lockstep::jwt_authenticator() (lockstep/authentication.h).
#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "apps/lib/hosting/settings/small_file.h"
#include "core/node/jwt/jwt_claims.h"
#include "core/node/jwt/jwt_keys.h"
#include "io/real/log_fatal.h"
#include "lockstep/authentication.h"

namespace lockstep {

namespace {

Error bad_jwt_options(const std::string& why) { return {Code::invalid_argument, "cannot verify JWTs: " + why}; }
Error bad_token(const std::string& why) { return {Code::unauthenticated, why}; }

// Returns an empty string if the claim is missing or is not a string.
std::string text_claim(const nlohmann::json& claims, const std::string& name) {
  const auto found = claims.find(name);
  return found != claims.end() && found->is_string() ? found->get<std::string>() : std::string();
}

// A token that names its recipients is for no other (RFC 7519 §4.1.3).
bool is_for(const nlohmann::json& claims, const std::string& audience) {
  const auto found = claims.find("aud");
  if (found == claims.end() || audience.empty()) return found == claims.end() && audience.empty();
  return found->is_array() ? std::find(found->begin(), found->end(), audience) != found->end() : *found == audience;
}

}  // namespace

Result<Authenticator> jwt_authenticator(const JwtOptions& options) {
  const base::Result<const node::JwtMethod*> method = node::require_jwt_method(options.sign_method);
  if (!method) return bad_jwt_options(method.error().detail);
  if (options.key_file.empty()) return bad_jwt_options("no key file is given");
  base::Result<std::string> bytes = hosting::read_small_file(options.key_file);
  if (!bytes) return bad_jwt_options(options.key_file + ": " + bytes.error().detail);
  const node::JwtKeyFile file{options.key_file, std::move(*bytes)};
  const bool is_secret = (*method)->family == node::JwtFamily::secret;
  // Every client that knows the public key could sign with it.
  if (is_secret && file.bytes.find("-----BEGIN ") != std::string::npos) {
    return bad_jwt_options(file.name + " is a PEM file, but " + options.sign_method + " needs a secret; choose the key's sign method");
  }
  base::Result<node::JwtKeys> read = is_secret ? node::read_jwt_keys(**method, file, {}) : node::read_jwt_keys(**method, {}, file);
  if (!read) return bad_jwt_options(read.error().detail);

  if (const std::string weak = node::weak_secret_warning(**method, file); !weak.empty())
    io::real::log_from_any_thread(io::Level::warn, weak, {});
  const auto keys = std::make_shared<const node::JwtKeys>(std::move(*read));
  return Authenticator([options, keys, sign_method = *method](const Metadata& metadata) -> Result<std::string> {
    const std::string_view token = metadata.bearer_token();
    if (token.empty()) return bad_token("the call has no token; send it as `authorization: Bearer TOKEN`");
    nlohmann::json claims;
    if (!node::verify_jwt(*sign_method, *keys->key, token, {metadata.wall_time.time_since_epoch().count()}, claims)) {
      return bad_token("the token is malformed, has expired or is not signed with this service's key");
    }
    // verify_jwt() follows etcd, which takes this time for a missing claim.
    if (claims.contains("exp") && claims["exp"] == 0) return bad_token("the token has expired");
    if (!options.issuer.empty() && text_claim(claims, "iss") != options.issuer) return bad_token("the token is from another issuer");
    if (!is_for(claims, options.audience)) return bad_token("the token is for another audience");
    std::string caller = text_claim(claims, options.caller_claim);
    if (caller.empty()) return bad_token("the token has no claim `" + options.caller_claim + "` with the caller's name");
    return caller;
  });
}

}  // namespace lockstep
