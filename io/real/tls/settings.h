// io/real/tls/settings.h: what an operator says of TLS on one side, that of clients or that of members (TLS reference §1).
#pragma once

#include <string>

#include "io/certificate.h"

namespace io::real::tls {

struct KeyPair {
  std::string certificate_file = {};  // PEM; further certificates of the chain may follow the first
  std::string key_file = {};
  bool is_given() const { return !certificate_file.empty(); }
};

struct Settings {
  KeyPair own = {};       // shown to whoever dials here
  KeyPair dialling = {};  // shown to whom this member dials; not given: `own`
  // PEM, any number of authorities. With a file, callers have to show a certificate of one of these; and so have those that are dialled,
  // who are held against the machine's authorities otherwise.
  std::string trusted_ca_file = {};
  bool demands_certificates = false;  // also without a file, and then by the machine's authorities
  std::string revocation_file = {};   // CRLs in DER or PEM
  Admission admission = {};
  bool checks_callers = false;    // alternative names have to fit the address that a caller has
  bool verifies_dialled = true;   // or anybody may answer
  bool offers_http2 = true;       // to those that are dialled; or nothing, for HTTP/1
  std::string dialled_name = {};  // whom certificates of those that are dialled have to name; empty: the host that was dialled
  bool allows_1_2 = true;         // or TLS 1.3 alone
  bool allows_1_3 = true;
  std::string cipher_suites = {};  // of TLS 1.2, as OpenSSL writes them; empty: its own choice
};

}  // namespace io::real::tls
