// sim/node/members/member_world.h: the world that a member runs in. It adds peer TLS in the runs that use it.
#pragma once

#include <cstdint>
#include <string>

#include "io/tls/secure_network.h"
#include "io/world.h"

namespace sim::inline lockstep_internal {

class MemberWorld {
 public:
  // `outer` must outlive this object. `host` and `serial` go into the certificate. Operators also have one, to call peer ports.
  MemberWorld(const io::World& outer, const std::string& host, std::uint32_t serial, bool speaks_tls);
  MemberWorld(const MemberWorld&) = delete;
  MemberWorld& operator=(const MemberWorld&) = delete;

  const io::World& world() const { return world_; }

 private:
  // Uses TLS on every peer port, regardless of the URL scheme.
  class PeerPorts final : public io::Network {
   public:
    explicit PeerPorts(io::Network& network) : network_(network) {}
    base::Result<std::unique_ptr<io::Listener>> listen(const io::Address& address, io::ListenHandler& handler) override;
    std::unique_ptr<io::Stream> connect(const io::Address& address, io::StreamHandler& handler) override;

   private:
    io::Network& network_;
  };

  const io::World& outer_;
  io::tls::SecureNetwork secure_;
  PeerPorts ports_;
  const io::World world_;
};

}  // namespace sim
