// io/sim/late_accept.h: simulates a process that delays accepting connections because it has no file descriptors.
//
// Until NodeFaults::no_descriptors_until, a connection looks established to the client, but the server reads nothing from it. The server
// never sees a connection that is reset in the meantime.
#pragma once

#include <memory>

#include "io/network.h"
#include "io/sim/host.h"

namespace io::sim::inline lockstep_internal {

class LateAccept final : public io::Network {
 public:
  // Both outlive it.
  LateAccept(Life& life, io::Network& network) : life_(life), network_(network) {}

  base::Result<std::unique_ptr<io::Listener>> listen(const Address& address, ListenHandler& handler) override;
  std::unique_ptr<io::Stream> connect(const Address& address, StreamHandler& handler) override {
    return network_.connect(address, handler);
  }

 private:
  class Backlog;

  Life& life_;
  io::Network& network_;
};

}  // namespace io::sim
