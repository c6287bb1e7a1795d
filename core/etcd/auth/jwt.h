// core/etcd/auth/jwt.h: signed tokens (RFC 7519), such as etcd gives and takes with `--auth-token jwt,...` (behaviour reference §6.4).
//
// Whatever a token says of itself, it is tested by the method that the member was told.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/etcd/auth/jwt_options.h"
#include "core/etcd/token_provider.h"

namespace etcd {

// The parts of a token: base64 with the alphabet for URLs, and never padded (RFC 7515 §2). Nothing: the text is malformed.
std::string url_base64(std::string_view bytes);
std::optional<std::string> from_url_base64(std::string_view url_text);

// Refused in etcd's words where it has some. With HS256, HS384, HS512, RS256, RS384, RS512 and EdDSA equal tokens are equal texts.
base::Result<std::shared_ptr<const TokenProvider>> make_jwt_provider(const JwtOptions& options);

}  // namespace etcd
