// io/real/tls/machine_names.h: canonical IP address strings and DNS lookups, for matching certificates.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "io/certificate.h"

namespace io::real::tls::inline lockstep_internal {

// Requires: four or sixteen bytes.
std::string ip_text(std::string_view bytes);
// Returns the canonical form if `host` is a literal address, with or without brackets. Otherwise returns `host` unchanged.
std::string canonical_host(std::string_view host);

// Its calls block, so never use it on the loop.
class MachineNames final : public NameService {
 public:
  base::Result<std::vector<std::string>> names_of(const std::string& ip_address) override;
  base::Result<std::vector<std::string>> addresses_of(const std::string& name) override;
};

}  // namespace io::real::tls
