// core/node/jwt/jwt_keys.h: loads JWT signing and verification keys from the contents of key files.
#pragma once

#include <string>

#include "core/base/result.h"
#include "core/node/jwt/jwt_signature.h"

namespace node::inline lockstep_internal {

struct JwtKeyFile {
  std::string name;   // for error messages; empty if no file was given
  std::string bytes;  // the whole file
};

struct JwtKeys {
  JwtKey key;
  bool can_sign = false;
};

// Uses the first suitable PEM block of each file: a private key in PKCS#1, PKCS#8 or SEC1, and a public key or a certificate. For the HMAC
// methods the whole private file is the secret, including a trailing newline. Returns a one-line error if a key does not fit the method.
base::Result<JwtKeys> read_jwt_keys(const JwtMethod& method, const JwtKeyFile& private_file, const JwtKeyFile& public_file);

// A warning if the file is the secret of an HMAC method, and could be guessed. Otherwise an empty string.
std::string weak_secret_warning(const JwtMethod& method, const JwtKeyFile& file);

// The bytes of a secret that are not white space, zeros or a byte order mark. A shell writes those for a variable that is not set.
std::size_t secret_size(std::string_view bytes);

}  // namespace node
