// io/real/tls/chain.h: certificate path building with the rules of Go's crypto/x509, which decide what etcd accepts.
//
// X509_verify_cert picks one issuer per certificate by name and key identifier, and never backtracks. Go tries every certificate with the
// issuer's name, and accepts the leaf if any path is valid. OpenSSL still decodes the certificates, checks signatures and evaluates
// policies.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "io/real/tls/openssl.h"

namespace io::real::tls::inline lockstep_internal {

enum class Usage : std::uint8_t { client_auth, server_auth };

struct Rejection {
  std::string text;
  int reason = X509_V_ERR_CERT_REJECTED;  // selects the alert that the other side receives
};

// Verifies the leaf and the presented chain of `context` against its trust store. Nothing: the leaf is accepted. Checks at most 100
// signatures; call it off the loop.
std::optional<Rejection> verify_chain(X509_STORE_CTX& context, Usage usage);

}  // namespace io::real::tls
