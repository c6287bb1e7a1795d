// io/real/tls/error_text.h: handshake errors with the texts of Go's crypto/tls, which operators search for (TLS reference §3, §7).
#pragma once

#include <string>

#include "io/real/tls/openssl.h"

namespace io::real::tls::inline lockstep_internal {

// The description of a TLS alert, such as "bad certificate".
std::string alert_text(int alert);

// Describes the last OpenSSL error on this thread. `refusal` is the reason that a certificate was rejected, if one was.
std::string failure_text(const std::string& refusal);

// Returns the error text for a certificate that has expired (`is_over`), or is not yet valid.
std::string validity_text(bool is_over, const X509& certificate);

}  // namespace io::real::tls
