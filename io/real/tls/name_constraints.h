// io/real/tls/name_constraints.h: whether a CA may issue certificates for some names (RFC 5280 §4.2.1.10), as Go's crypto/x509 decides it.
//
// OpenSSL's NAME_CONSTRAINTS_check decides differently: it also constrains the subject, and has other rules for wildcards, emails and URIs.
#pragma once

#include <cstddef>

#include "core/base/result.h"
#include "io/real/tls/certificate_fields.h"

namespace io::real::tls::inline lockstep_internal {

// Subtracts its work from `comparisons_left`, and fails if that is too small.
base::Status check_name_constraints(const CertificateFields& ca, const GeneralNames& names, std::size_t& comparisons_left);

}  // namespace io::real::tls
