// core/node/jwt/jwt_claims.h: verifies a JSON Web Token (RFC 7519), and returns its claims.
//
// A token is always verified with the configured method, whatever algorithm its header names.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/base/time.h"
#include "core/node/jwt/jwt_signature.h"

namespace node::inline lockstep_internal {

// Unpadded base64url, as used for the parts of a token (RFC 7515 §2). Decoding returns nullopt for malformed text.
std::string url_base64(std::string_view bytes);
std::optional<std::string> from_url_base64(std::string_view url_text);

// Looks up a method as find_jwt_method() does, but fails with an error that lists the supported names.
base::Result<const JwtMethod*> require_jwt_method(std::string_view name);

// Returns the time at which the token expires, and sets `claims` to an object. Returns nullopt if the token is malformed, has a wrong
// signature, has expired or is not valid yet.
std::optional<base::WallTime> verify_jwt(const JwtMethod& method, EVP_PKEY& key, std::string_view token, base::WallTime now,
                                         nlohmann::json& claims);

}  // namespace node
