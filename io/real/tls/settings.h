// io/real/tls/settings.h: the TLS settings for either client or peer connections (TLS reference §1).
#pragma once

#include <string>

#include "io/certificate.h"

namespace io::real::tls::inline lockstep_internal {

struct KeyPair {
  std::string certificate_file = {};  // PEM; further certificates of the chain may follow the first
  std::string key_file = {};
  bool is_given() const { return !certificate_file.empty(); }
};

struct Settings {
  KeyPair own = {};       // presented on accepted connections
  KeyPair dialling = {};  // presented on dialled connections; default: `own`
  // A CA bundle in PEM. If it is set, clients must present a certificate from one of these CAs, and so must dialled servers. Otherwise
  // dialled servers are verified against the system's CAs.
  std::string trusted_ca_file = {};
  bool demands_certificates = false;  // require client certificates even without a CA file, using the system's CAs
  std::string revocation_file = {};   // CRLs in DER or PEM
  Admission admission = {};
  bool checks_callers = false;    // a client's subject alternative names must match its address
  bool closes_at_expiry = false;  // an accepted connection ends when its client's certificate, or an intermediate one, expires
  bool verifies_dialled = true;   // false: accept any server certificate
  bool offers_http2 = true;       // when dialing; false: offer no protocol, for HTTP/1
  std::string dialled_name = {};  // the name that a server's certificate must have; empty: the dialled host
  bool allows_1_2 = true;         // false: TLS 1.3 only
  bool allows_1_3 = true;
  std::string cipher_suites = {};  // for TLS 1.2, in OpenSSL's syntax; empty: the defaults
};

}  // namespace io::real::tls
