// io/real/tls/machine_names.h: addresses in the one form that certificates are compared in, and what the machine's resolver knows of them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "io/certificate.h"

namespace io::real::tls {

// Requires: four or sixteen bytes.
std::string ip_text(std::string_view bytes);
// `host` in that form if it is a literal address, with or without brackets; otherwise as it is.
std::string canonical_host(std::string_view host);

// Waits for answers: off the loop only.
class MachineNames final : public NameService {
 public:
  base::Result<std::vector<std::string>> names_of(const std::string& ip_address) override;
  base::Result<std::vector<std::string>> addresses_of(const std::string& name) override;
};

}  // namespace io::real::tls
