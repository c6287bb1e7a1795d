// io/certificate.h: the identity in a certificate, and the rules that admit or reject its owner.
//
// This file does no I/O and no cryptography. Real and simulated TLS both call it after they have verified a certificate.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace io::inline lockstep_internal {

struct Certificate {
  std::string common_name;
  std::vector<std::string> dns_names;     // subject alternative names, like ip_addresses
  std::vector<std::string> ip_addresses;  // in canonical form; IPv4 is never written as IPv6
  std::string serial;                     // in hexadecimal digits, lower case, without leading zeros
};

// Whether `host` has the form of an IPv4 or IPv6 address.
bool is_literal_address(std::string_view host);
// Labels of letters, digits, `_` and `-`, none of which is empty or begins with `-`. A final dot is allowed.
bool is_host_name(std::string_view name);

// Checks that a server's certificate is valid for the dialled host. Only subject alternative names count, and `*` matches the first label
// (RFC 6125 §6.4). The error lists the valid names. A literal address must be in canonical form.
base::Status check_host(const Certificate& certificate, std::string_view host);

// Restricts which verified certificates are admitted (TLS reference §3). At most one of the lists may be set.
struct Admission {
  std::vector<std::string> common_names;  // the certificate must have one of them; empty: any
  std::vector<std::string> host_names;    // the certificate must be valid for one of them; empty: any
};
base::Status admit(const Certificate& certificate, const Admission& admission);

// The machine's resolver. Its calls may block.
class NameService {
 public:
  virtual base::Result<std::vector<std::string>> names_of(const std::string& ip_address) = 0;
  virtual base::Result<std::vector<std::string>> addresses_of(const std::string& name) = 0;

 protected:
  ~NameService() = default;
};

// Checks that a peer's certificate matches the address that it connects from (TLS reference §3). A certificate without subject alternative
// names matches any address.
base::Status check_caller(const Certificate& certificate, const std::string& ip_address, NameService& names);

}  // namespace io
