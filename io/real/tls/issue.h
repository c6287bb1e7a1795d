// io/real/tls/issue.h: generates certificates, for automatic TLS and for tests.
#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/real/tls/openssl.h"

namespace io::real::tls::inline lockstep_internal {

struct Subject {
  std::string organization = {};
  std::string common_name = {};         // empty: none
  std::vector<std::string> hosts = {};  // its alternative names: addresses and DNS names
  int valid_from_days = 0;              // from today
  int valid_to_days = 365;
  bool is_authority = false;
  bool is_client = false;  // also valid for client authentication
  int curve = NID_X9_62_prime256v1;
};

struct Issued {
  X509Ptr certificate;
  KeyPtr key;
};

// Signed by `issuer`, or self-signed if that is null.
Issued issue(const Subject& subject, const Issued* issuer);

// Writes PEM files that only their owner can read.
base::Status save(const Issued& issued, const std::string& certificate_file, const std::string& key_file);

// Creates cert.pem and key.pem in `directory` for automatic TLS (TLS reference §2). They are valid for `hosts` and for `years`. Existing
// files are kept until the operator deletes them.
base::Status provide_self_signed(const std::string& directory, const std::vector<std::string>& hosts, int years);

}  // namespace io::real::tls
