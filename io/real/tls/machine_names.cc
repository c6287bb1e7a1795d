#include "io/real/tls/machine_names.h"

#include <arpa/inet.h>
#include <netdb.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <optional>
#include <sstream>
#include <utility>

#include "core/base/assert.h"
#include "core/base/text.h"
#include "io/real/dns_query.h"
#include "io/real/socket_address.h"
#include "io/real/tls/file_bytes.h"

namespace io::real::tls::inline lockstep_internal {

namespace {

// Returns the names from all lines of /etc/hosts with this address.
std::vector<std::string> names_in_hosts_file(const std::string& ip_address) {
  std::vector<std::string> names;
  std::istringstream lines(read_bytes("/etc/hosts").value_or(""));
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line.substr(0, line.find('#')));
    std::string word;
    if (!(words >> word) || canonical_host(word) != ip_address) continue;
    while (words >> word) names.push_back(word);
  }
  return names;
}

// The name under which DNS keeps the PTR records of an address (RFC 1035 §3.5, RFC 3596 §2.5).
std::string reverse_name(const std::string& ip_address) {
  std::array<unsigned char, sizeof(in6_addr)> bytes{};
  const bool is_v6 = ::inet_pton(AF_INET6, ip_address.c_str(), bytes.data()) == 1;
  if (!is_v6) ::inet_pton(AF_INET, ip_address.c_str(), bytes.data());
  std::string name;
  for (std::size_t i = is_v6 ? bytes.size() : sizeof(in_addr); i-- > 0;) {
    name += (is_v6 ? base::hex(bytes[i] % 16U) + "." + base::hex(bytes[i] / 16U) : std::to_string(bytes[i])) + ".";
  }
  return name + (is_v6 ? "ip6.arpa." : "in-addr.arpa.");
}

}  // namespace

std::string ip_text(std::string_view bytes) {
  if (bytes.size() == sizeof(in_addr)) {
    sockaddr_in v4{};
    v4.sin_family = AF_INET;
    std::memcpy(&v4.sin_addr, bytes.data(), bytes.size());
    return SocketAddress(reinterpret_cast<const sockaddr*>(&v4), sizeof v4).address().host;
  }
  ASSERT(bytes.size() == sizeof(in6_addr));
  sockaddr_in6 v6{};
  v6.sin6_family = AF_INET6;
  std::memcpy(&v6.sin6_addr, bytes.data(), bytes.size());
  return SocketAddress(reinterpret_cast<const sockaddr*>(&v6), sizeof v6).address().host;
}

std::string canonical_host(std::string_view host) {
  const bool has_brackets = host.starts_with('[') && host.ends_with(']');
  const std::optional<SocketAddress> literal =
      SocketAddress::from_literal({std::string(has_brackets ? host.substr(1, host.size() - 2) : host), 0});
  return literal ? literal->address().host : std::string(host);
}

base::Result<std::vector<std::string>> MachineNames::names_of(const std::string& ip_address) {
  const std::optional<SocketAddress> address = SocketAddress::from_literal({ip_address, 0});
  if (!address) return base::fail(base::Code::invalid, "look up " + ip_address + ": not an IP address");
  std::array<char, NI_MAXHOST> name{};
  const int result = ::getnameinfo(address->data(), address->size(), name.data(), name.size(), nullptr, 0, NI_NAMEREQD);
  if (result != 0) return base::fail(base::Code::io, "look up " + ip_address + ": " + ::gai_strerror(result));
  // getnameinfo follows nsswitch.conf, but returns only the first name. The others come from the source that has this one.
  std::vector<std::string> names = names_in_hosts_file(ip_address);
  if (std::find(names.begin(), names.end(), name.data()) == names.end()) {
    names = {name.data()};
    if (base::Result<std::vector<DnsRecord>> records = query_dns(reverse_name(ip_address), DnsType::ptr)) {
      for (DnsRecord& record : *records) names.push_back(std::move(record.target));
    }
  }
  std::erase_if(names, [](const std::string& one) { return !is_host_name(one); });
  return names;
}

base::Result<std::vector<std::string>> MachineNames::addresses_of(const std::string& name) {
  if (is_literal_address(name)) return std::vector<std::string>{name};
  // getaddrinfo would cut a name at a NUL byte, and would take `*`, `127.1` or `0x7f000001` for an address.
  if (in_addr number{}; !is_host_name(name) || ::inet_aton(name.c_str(), &number) != 0) {
    return base::fail(base::Code::invalid, "look up " + base::escaped(name) + ": not a host name");
  }
  const base::Result<std::vector<SocketAddress>> found = look_up({name, 0});
  if (!found) return base::fail(found.error());
  std::vector<std::string> texts;
  texts.reserve(found->size());
  for (const SocketAddress& address : *found) texts.push_back(address.address().host);
  return texts;
}

}  // namespace io::real::tls
