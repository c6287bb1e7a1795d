#include "io/real/dns_query.h"

#include <arpa/nameser.h>
#include <netdb.h>
#include <netinet/in.h>
#include <resolv.h>

#include <algorithm>
#include <string_view>
#include <utility>

namespace io::real::inline lockstep_internal {
namespace {

constexpr std::size_t kDnsResponseBytesMax = 65535;  // over TCP

std::string_view dns_error_text(int resolver_error) {
  switch (resolver_error) {
    case HOST_NOT_FOUND: return "no such host";
    case NO_DATA: return "no such record";
    case TRY_AGAIN: return "no response from the DNS server";
    default: return "the DNS server refused the query";
  }
}

}  // namespace

base::Result<std::vector<DnsRecord>> query_dns(const std::string& name, DnsType type) {
  const auto failed = [&](base::Code code, std::string_view why) { return base::fail(code, "lookup " + name + ": " + std::string(why)); };
  // Each query has its own state, so it sees the current /etc/resolv.conf.
  struct __res_state state{};
  if (::res_ninit(&state) != 0) return failed(base::Code::not_found, dns_error_text(NO_RECOVERY));
  std::vector<unsigned char> response(kDnsResponseBytesMax);
  const int size = ::res_nsearch(&state, name.c_str(), ns_c_in, static_cast<int>(type), response.data(), static_cast<int>(response.size()));
  const int error = state.res_h_errno;
  ::res_nclose(&state);
  if (size < 0) return failed(base::Code::not_found, dns_error_text(error));
  response.resize(std::min(static_cast<std::size_t>(size), response.size()));
  base::Result<std::vector<DnsRecord>> records = parse_dns_response(response, type);
  if (!records) return failed(records.error().code, records.error().detail);
  if (records->empty()) return failed(base::Code::not_found, dns_error_text(NO_DATA));
  return records;
}

base::Result<std::vector<DnsRecord>> parse_dns_response(std::span<const unsigned char> response, DnsType type) {
  const auto damaged = [] { return base::fail(base::Code::damaged, "malformed DNS response"); };
  ns_msg message{};
  if (::ns_initparse(response.data(), static_cast<int>(response.size()), &message) != 0) return damaged();
  const std::size_t number_bytes = type == DnsType::srv ? 6 : 0;
  std::vector<DnsRecord> records;
  for (int i = 0; i < ns_msg_count(message, ns_s_an); ++i) {
    ns_rr raw{};
    if (::ns_parserr(&message, ns_s_an, i, &raw) != 0) return damaged();
    if (static_cast<int>(ns_rr_type(raw)) != static_cast<int>(type)) continue;  // an alias on the way
    if (ns_rr_rdlen(raw) <= number_bytes) return damaged();
    const unsigned char* const data = ns_rr_rdata(raw);
    char target[NS_MAXDNAME] = "";
    if (::dn_expand(ns_msg_base(message), ns_msg_end(message), data + number_bytes, target, sizeof target) < 0) return damaged();
    if (*target == '\0') continue;
    DnsRecord record{{}, target};
    for (std::size_t at = 0; at < number_bytes; at += 2)
      record.numbers.push_back(static_cast<std::uint16_t>(data[at] << 8U | data[at + 1]));
    records.push_back(std::move(record));
  }
  return records;
}

}  // namespace io::real
