// io/real/tls/suites.h: cipher suites by their standard names, as etcd's flags have them (TLS reference §4).
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"

namespace io::real::tls {

// A list with commas, as OpenSSL writes it. Names of TLS 1.3 and of suites that OpenSSL no longer has are taken, and have no effect.
// With `needs_http2`, one of the suites that HTTP/2 prescribes must be among them. Without it the result may be empty.
base::Result<std::string> parse_suites(std::string_view names, bool needs_http2 = true);

}  // namespace io::real::tls
