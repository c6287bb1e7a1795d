// core/etcd/auth/jwt_options.h: parses the value of --auth-token (behaviour reference §6.4).
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/base/time.h"
#include "core/node/jwt/jwt_keys.h"

namespace etcd::inline lockstep_internal {

using node::JwtKeyFile;

inline constexpr std::string_view kInvalidAuthOptions = "auth: invalid auth options";

// `jwt,sign-method=RS256,ttl=5m`: a token kind and its options.
struct TokenOptions {
  std::string kind;
  std::map<std::string, std::string, std::less<>> values;
  // Returns an empty string if the option is not set.
  std::string get(std::string_view name) const;
};
base::Result<TokenOptions> parse_token_options(std::string_view text);

// The JWT options, with the contents of the key files.
struct JwtOptions {
  std::string method;  // RS256 and the like
  JwtKeyFile private_key, public_key;
  base::Duration ttl = std::chrono::minutes(5);
};

}  // namespace etcd
