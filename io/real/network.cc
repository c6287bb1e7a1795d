#include "io/real/network.h"

#include <utility>
#include <vector>

#include "io/real/listener.h"
#include "io/real/socket_file.h"
#include "io/real/stream.h"

namespace io::real::inline lockstep_internal {

base::Result<std::unique_ptr<Listener>> RealNetwork::listen(const Address& address, ListenHandler& handler) {
  if (address.security != Security::none) return base::fail(base::Code::invalid, "listen " + to_text(address) + ": no TLS certificates are configured");
  std::vector<SocketAddress> candidates;
  base::Result<SocketPath> path;
  // Whoever means all of IPv4 means `localhost` too, which is ::1 to many clients.
  if (address.host.empty() || address.host == "0.0.0.0") {
    // Where there is no IPv6, IPv4 alone.
    candidates = {SocketAddress::any(AF_INET6, address.port), SocketAddress::any(AF_INET, address.port)};
  } else if (is_unix_socket(address)) {
    path = open_socket_path(address, "listen");
    if (!path) return base::fail(path.error());
    candidates = {path->address};
  } else if (const auto literal = SocketAddress::from_literal(address)) {
    candidates = {*literal};
  } else {
    base::Result<std::vector<SocketAddress>> found = look_up(address);
    if (!found) return base::fail(base::Code::invalid, "listen " + to_text(address) + ": " + found.error().detail);
    candidates = std::move(*found);
  }
  const bool is_private = is_unix_socket(address) && address.host == private_socket_;
  const RealListener::Devices devices{loop_, clock_, observer_, limiter_, shares_ports_, kept_, is_private};
  base::Result<std::unique_ptr<RealListener>> listener = RealListener::open(devices, address, candidates, handler);
  if (!listener) return base::fail(std::move(listener.error()));
  ++listen_count_;
  return std::move(*listener);
}

std::unique_ptr<Stream> RealNetwork::connect(const Address& address, StreamHandler& handler) {
  return std::make_unique<RealStream>(loop_, clock_, resolver_, address, handler);
}

}  // namespace io::real
