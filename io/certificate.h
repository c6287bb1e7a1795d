// io/certificate.h: what a certificate says of its owner, and who is let in for it.
//
// No file and no cryptography: whoever has verified a certificate asks here, in io/tls and in io/sim alike.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace io {

struct Certificate {
  std::string common_name;
  std::vector<std::string> dns_names;     // subject alternative names, as this and the next
  std::vector<std::string> ip_addresses;  // each in the one form that addresses have here, IPv4 never as IPv6
  std::string serial;                     // in hexadecimal digits, lower case, without leading zeros
};

// Whether `host` has the form of an IPv4 or IPv6 address.
bool is_literal_address(std::string_view host);
// Labels of letters, digits, `_` and `-`, none of which is empty or begins with `-`. A final dot is allowed.
bool is_host_name(std::string_view name);

// Whether a server with this certificate is the one that was dialled: by alternative names only, with `*` for the first label (RFC 6125 §6.4).
// The error says what it is valid for. A literal address has the form of those in certificates.
base::Status check_host(const Certificate& certificate, std::string_view host);

// Who is let in besides having a certificate that was verified (TLS reference §3). Not both lists.
struct Admission {
  std::vector<std::string> common_names;  // one of them is the certificate's; empty: any
  std::vector<std::string> host_names;    // the certificate is valid for one of them; empty: any
};
base::Status admit(const Certificate& certificate, const Admission& admission);

// What the resolver of the machine knows. It may take its time.
class NameService {
 public:
  virtual base::Result<std::vector<std::string>> names_of(const std::string& ip_address) = 0;
  virtual base::Result<std::vector<std::string>> addresses_of(const std::string& name) = 0;

 protected:
  ~NameService() = default;
};

// Whether a member that calls from this address may have this certificate (TLS reference §3): one without alternative names may come from anywhere.
base::Status check_caller(const Certificate& certificate, const std::string& ip_address, NameService& names);

}  // namespace io
