// core/etcd/auth/jwt.h: JSON Web Tokens (RFC 7519), compatible with etcd's `--auth-token jwt,...` (behaviour reference §6.4).
//
// A token is always verified with the configured sign-method, whatever algorithm its header names.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/etcd/auth/jwt_options.h"
#include "core/etcd/token_provider.h"

namespace etcd {

// Unpadded base64url, as used for the parts of a token (RFC 7515 §2). Decoding returns nullopt for malformed text.
std::string url_base64(std::string_view bytes);
std::optional<std::string> from_url_base64(std::string_view url_text);

// Errors use etcd's text where etcd has one. HS256, HS384, HS512, RS256, RS384, RS512 and EdDSA give the same token for the same claims.
base::Result<std::shared_ptr<const TokenProvider>> make_jwt_provider(const JwtOptions& options);

}  // namespace etcd
