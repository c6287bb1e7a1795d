// apps/lib/hosting/settings/dns/service_records.h: looks up DNS SRV records (RFC 2782).
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "core/base/result.h"

namespace hosting::inline lockstep_internal {

struct ServiceRecord {
  std::string target;  // a host name, without the dot at its end
  std::uint16_t port = 0;
  std::uint16_t priority = 0;  // the lowest first
  std::uint16_t weight = 0;
  friend bool operator==(const ServiceRecord&, const ServiceRecord&) = default;
};

// For the service `etcd-server` and the domain `example.com`, returns `_etcd-server._tcp.example.com`.
std::string service_name(const std::string& service, const std::string& domain);

// Queries the name servers in /etc/resolv.conf. It blocks, so never call it on the event loop. Sorts the records by priority, target and
// port. Fails with `not_found` if there are none.
base::Result<std::vector<ServiceRecord>> look_up_service(const std::string& name);

// Parses a DNS response in wire format. Fails with `damaged` if it is malformed.
base::Result<std::vector<ServiceRecord>> parse_service_answer(std::span<const unsigned char> answer);

}  // namespace hosting
