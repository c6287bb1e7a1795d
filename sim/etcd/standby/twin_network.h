// sim/etcd/standby/twin_network.h: the network of a standby that has its source's flags, at a site where the names in them lead to the
// standby's own machines.
#pragma once

#include <cstdint>
#include <memory>

#include "io/network.h"
#include "sim/addresses.h"

namespace sim::etcd::inline lockstep_internal {

class TwinNetwork final : public io::Network {
 public:
  // The client and peer URLs of the first `count` members lead to the next `count` members. Other ports still lead to the source.
  TwinNetwork(io::Network& outer, std::uint32_t count) : outer_(outer), count_(count) {}

  base::Result<std::unique_ptr<io::Listener>> listen(const io::Address& address, io::ListenHandler& handler) override {
    return outer_.listen(address, handler);
  }
  std::unique_ptr<io::Stream> connect(const io::Address& address, io::StreamHandler& handler) override {
    for (std::uint32_t member = 0; member < count_; ++member) {
      if (address == client_address(member)) return outer_.connect(client_address(count_ + member), handler);
      if (address == peer_address(member)) return outer_.connect(peer_address(count_ + member), handler);
    }
    return outer_.connect(address, handler);
  }

 private:
  io::Network& outer_;
  const std::uint32_t count_;
};

}  // namespace sim::etcd
