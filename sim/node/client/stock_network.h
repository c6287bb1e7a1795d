// sim/node/client/stock_network.h: a client network whose connections imitate a standard gRPC library (stock_frames.h).
#pragma once

#include <memory>
#include <utility>

#include "io/network.h"
#include "io/sim/node.h"
#include "io/with_network.h"
#include "sim/node/client/stock_library.h"

namespace sim::inline lockstep_internal {

class StockNetwork final : public io::Network {
 public:
  StockNetwork(io::Network& inner, Library library) : inner_(inner), library_(library) {}

  base::Result<std::unique_ptr<io::Listener>> listen(const io::Address& address, io::ListenHandler& handler) override {
    return inner_.listen(address, handler);
  }
  // Requires: an rpc::Channel uses the stream, unless the library is `own`.
  std::unique_ptr<io::Stream> connect(const io::Address& address, io::StreamHandler& handler) override;

 private:
  io::Network& inner_;
  const Library library_;
};

// Like ClientProgram (client_kind.h), but on a StockNetwork.
template <typename Client>
class StockProgram final : public io::sim::Program {
 public:
  template <typename... Args>
  StockProgram(io::sim::Node& node, Library library, Args&&... args)
      : network_(node.world().network, library),
        world_(io::with_network(node.world(), network_)),
        client_(world_, std::forward<Args>(args)...) {
    client_.start();
  }

 private:
  StockNetwork network_;
  const io::World world_;
  Client client_;
};

}  // namespace sim
