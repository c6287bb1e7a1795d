// io/real/dns_query.h: DNS queries for records that point to a name (SRV, PTR), which getaddrinfo and getnameinfo cannot list.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "core/base/result.h"

namespace io::real::inline lockstep_internal {

enum class DnsType : std::uint8_t { ptr = 12, srv = 33 };

struct DnsRecord {
  std::vector<std::uint16_t> numbers;  // SRV: priority, weight and port; PTR: none
  std::string target;                  // without a final dot
};

// Queries the name servers of /etc/resolv.conf and blocks: never call it on the loop. `not_found`: there is no such record.
base::Result<std::vector<DnsRecord>> query_dns(const std::string& name, DnsType type);

// The records of this type in a DNS response, except those whose target is the root. `damaged`: the response is malformed.
base::Result<std::vector<DnsRecord>> parse_dns_response(std::span<const unsigned char> response, DnsType type);

}  // namespace io::real
