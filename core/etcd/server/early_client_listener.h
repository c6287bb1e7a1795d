// core/etcd/server/early_client_listener.h: the client port before anybody serves there.
//
// The port is bound before the member writes anything: one that is in use is found out early, and clients that come while the member
// starts are let in and wait, as at etcd. To the server that takes over later this is a network whose listeners stand already.
//
//   listener:  waiting (clients are kept) <-> taken over (they are passed on)
#pragma once

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/etcd/limits.h"
#include "io/network.h"
#include "io/world.h"

namespace etcd {

class EarlyClientListener final : public io::Network {
 public:
  explicit EarlyClientListener(const io::World& world, const Limits& limits = {});
  ~EarlyClientListener() override;

  // Binds each address. What is bound already stays so after an error.
  base::Status open(const std::vector<io::Address>& addresses);
  // Turns away who still waits, and lets go of what nobody has taken over.
  void close();

  // Takes over the listener of an address that open() was given; `handler` gets the waiting clients on a turn of its own. When the
  // result is destroyed, clients wait again, unless close() was called.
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

}  // namespace etcd
