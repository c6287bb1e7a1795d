// core/etcd/auth/jwt.h: JSON Web Tokens (RFC 7519), compatible with etcd's `--auth-token jwt,...` (behaviour reference §6.4).
#pragma once

#include <memory>

#include "core/base/result.h"
#include "core/etcd/auth/jwt_options.h"
#include "core/etcd/token_provider.h"
#include "core/node/jwt/jwt_claims.h"

namespace etcd::inline lockstep_internal {

using node::from_url_base64;
using node::url_base64;

// Errors use etcd's text where etcd has one. HS256, HS384, HS512, RS256, RS384, RS512 and EdDSA give the same token for the same claims.
base::Result<std::shared_ptr<const TokenProvider>> make_jwt_provider(const JwtOptions& options);

}  // namespace etcd
