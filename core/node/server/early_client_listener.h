// core/node/server/early_client_listener.h: holds the client ports open until the member is ready to serve.
//
// The ports are bound before the member writes anything, so a port that is in use is detected early. As in etcd, clients that connect
// during startup are accepted and wait. The server that takes over later sees this class as a network whose listeners are already bound.
//
//   listener:  waiting (connections are held) <-> taken over (connections are forwarded)
#pragma once

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/node/tuning.h"
#include "io/network.h"
#include "io/world.h"

namespace node::inline lockstep_internal {

class EarlyClientListener final : public io::Network {
 public:
  explicit EarlyClientListener(const io::World& world, const Tuning& tuning = {});
  ~EarlyClientListener() override;

  // Binds each address. After an error, the addresses bound so far stay bound.
  base::Status open(const std::vector<io::Address>& addresses);
  // Closes the waiting connections, and the listeners that no server has taken over.
  void close();

  // Takes over the listener of an address that open() was given; `handler` gets the waiting clients on a turn of its own. When the
  // result is destroyed, clients wait again, unless close() was called. Any other address is bound now.
  base::Result<std::unique_ptr<io::Listener>> listen(const io::Address& address, io::ListenHandler& handler) override;
  std::unique_ptr<io::Stream> connect(const io::Address& address, io::StreamHandler& handler) override {
    return world_.network.connect(address, handler);
  }

 private:
  class Waiting;
  class Place;
  class TakenPlace;

  const io::World& world_;
  const std::size_t waiting_max_;
  std::vector<std::pair<io::Address, std::shared_ptr<Place>>> places_;  // by the address that was asked for
};

}  // namespace node
