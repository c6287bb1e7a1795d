#include "apps/lib/hosting/settings/dns/service_records.h"

#include <algorithm>
#include <tuple>

#include "io/real/dns_query.h"

namespace hosting::inline lockstep_internal {
namespace {

base::Result<std::vector<ServiceRecord>> sorted_services(const base::Result<std::vector<io::real::DnsRecord>>& found) {
  if (!found) return base::fail(found.error());
  std::vector<ServiceRecord> records;
  records.reserve(found->size());
  for (const io::real::DnsRecord& one : *found) records.push_back({one.target, one.numbers[2], one.numbers[0], one.numbers[1]});
  const auto order = [](const ServiceRecord& one) { return std::tie(one.priority, one.target, one.port); };
  std::sort(records.begin(), records.end(),
            [&](const ServiceRecord& left, const ServiceRecord& right) { return order(left) < order(right); });
  return records;
}

}  // namespace

std::string service_name(const std::string& service, const std::string& domain) { return "_" + service + "._tcp." + domain; }

base::Result<std::vector<ServiceRecord>> look_up_service(const std::string& name) {
  return sorted_services(io::real::query_dns(name, io::real::DnsType::srv));
}

base::Result<std::vector<ServiceRecord>> parse_service_answer(std::span<const unsigned char> answer) {
  return sorted_services(io::real::parse_dns_response(answer, io::real::DnsType::srv));
}

}  // namespace hosting
