// io/real/tls/revocations.h: the serial numbers of a certificate revocation list (TLS reference §3).
#pragma once

#include <set>
#include <string>

#include "core/base/result.h"

namespace io::real::tls::inline lockstep_internal {

// Returns the revoked serial numbers of all CRLs in the file, which is in DER or PEM. Fails unless every one can be read. As in etcd,
// issuers, signatures and dates are ignored.
base::Result<std::set<std::string>> read_revoked(const std::string& file);

}  // namespace io::real::tls
