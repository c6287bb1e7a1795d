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

}  // namespace node
