// io/real/tls/certificate_fields.h: the fields of a certificate that verification depends on, decoded by OpenSSL.
//
// OpenSSL parses certificates that Go's crypto/x509, and so etcd, rejects as malformed. This file rejects them too.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/real/tls/openssl.h"

namespace io::real::tls::inline lockstep_internal {

// Subject alternative names, or the subtrees of name constraints.
struct GeneralNames {
  std::vector<std::string> dns;
  std::vector<std::string> ips;  // 4 or 16 bytes; in a constraint, as many bytes of mask follow
  std::vector<std::string> emails;
  std::vector<std::string> uri_hosts;
  bool has_other_types = false;
};

struct CertificateFields {
  GeneralNames names;
  GeneralNames permitted;
  GeneralNames excluded;
  std::string subject_key_id;
  std::string authority_key_id;
  std::optional<long> path_length;  // the most intermediates that may follow this CA
  bool is_ca = false;
  bool may_sign_certificates = true;  // by its key usage
  bool allows_client_auth = true;     // by its extended key usage
  bool allows_server_auth = true;
  bool has_name_constraints = false;
  bool has_policy_rules = false;  // policy constraints or mappings
  bool has_unhandled_critical_extension = false;
};

// The error says what is malformed or unsupported.
base::Result<CertificateFields> decode_fields(const X509& certificate);

// Whether signatures by this key count. Error messages list such keys with `kSigningKeys`.
bool is_signing_key(const EVP_PKEY* key);
constexpr std::string_view kSigningKeys = "use RSA of at least 1024 bits, ECDSA or Ed25519";

// Non-empty labels of printable ASCII, without a final dot. The empty name passes.
bool is_domain(std::string_view name);

}  // namespace io::real::tls
