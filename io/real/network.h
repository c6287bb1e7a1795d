// io/real/network.h: TCP, and unix sockets.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "io/clock.h"
#include "io/network.h"
#include "io/observer.h"
#include "io/real/connection_limiter.h"
#include "io/real/loop.h"
#include "io/real/resolver.h"

namespace io::real::inline lockstep_internal {

struct KeptSockets;

// Literal addresses need no lookup; names are resolved off the loop for connect(), and at once, waiting, for
// listen(), which belongs to the start of a member.
class RealNetwork final : public io::Network {
 public:
  // By default the process may from here on open as many files as its hard limit says.
  RealNetwork(RealLoop& loop, io::Clock& clock, io::Observer& observer, std::uint64_t descriptors_max = raise_descriptor_limit())
      : loop_(loop), clock_(clock), observer_(observer), limiter_(descriptors_max), resolver_(loop) {}

  // Before listen(): other processes may listen on the same ports (SO_REUSEPORT).
  void share_ports() { shares_ports_ = true; }
  // Before listen(), which then prefers one of these sockets. They outlive all listeners.
  void use_kept_sockets(KeptSockets& kept) { kept_ = &kept; }
  // Before listen(): only this process's user may connect to the Unix socket with this path, whatever the umask is.
  void restrict_to_owner(std::string path) { private_socket_ = std::move(path); }
  // How often listen() has succeeded.
  std::size_t listen_count() const { return listen_count_; }

  base::Result<std::unique_ptr<Listener>> listen(const Address& address, ListenHandler& handler) override;
  std::unique_ptr<Stream> connect(const Address& address, StreamHandler& handler) override;

 private:
  RealLoop& loop_;
  io::Clock& clock_;
  io::Observer& observer_;
  ConnectionLimiter limiter_;
  Resolver resolver_;
  bool shares_ports_ = false;
  KeptSockets* kept_ = nullptr;
  std::string private_socket_;  // empty: none
  std::size_t listen_count_ = 0;
};

}  // namespace io::real
