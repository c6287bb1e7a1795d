// io/real/tls/error_text.h: why a handshake failed, in the words of Go's library, which tools and people look for (TLS reference §3, §7).
#pragma once

#include <string>

#include "io/real/tls/openssl.h"

namespace io::real::tls {

// What the other side says with an alert of this number: "bad certificate".
std::string alert_text(int alert);

// Of the last error that OpenSSL noted on this thread. `refusal` is what was wrong with a certificate, if that was it.
std::string failure_text(const std::string& refusal);

// For a certificate that has expired (`is_over`), or is not yet valid.
std::string validity_text(bool is_over, const X509& certificate);

}  // namespace io::real::tls
