#include "io/network.h"

namespace io::inline lockstep_internal {

std::string to_text(const Address& address) {
  if (is_unix_socket(address)) return address.host;
  const bool is_ipv6 = address.host.find(':') != std::string::npos;
  return (is_ipv6 ? "[" + address.host + "]" : address.host) + ":" + std::to_string(address.port);
}

}  // namespace io
