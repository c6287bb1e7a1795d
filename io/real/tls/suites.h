// io/real/tls/suites.h: translates the standard cipher suite names of etcd's flags for OpenSSL (TLS reference §4).
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"

namespace io::real::tls::inline lockstep_internal {

// Converts a comma-separated list to OpenSSL's syntax. TLS 1.3 suites, and suites that OpenSSL has dropped, are accepted and ignored. With
// `needs_http2`, the list must contain a suite that HTTP/2 requires. Without it, the result may be empty.
base::Result<std::string> parse_suites(std::string_view names, bool needs_http2 = true);

}  // namespace io::real::tls
