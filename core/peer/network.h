// core/peer/network.h: a member's view of the network, which also reaches peers that the member cannot dial.
//
// A connection to the address of such a peer uses a reverse connection that the peer has opened (reverse_pool.h). Conversely, the reverse
// connections that this member opens for its peers are handed to its peer server as if they had been accepted.
#pragma once

#include <memory>

#include "io/network.h"
#include "io/world.h"

namespace peer::inline lockstep_internal {

class LineageGuard;

// A way to connect without dialing.
class AlternateRoute {
 public:
  // Returns null if `address` has no alternate route and needs none.
  virtual std::unique_ptr<io::Stream> connect_around(const io::Address& address, io::StreamHandler& handler) = 0;

 protected:
  ~AlternateRoute() = default;
};

// The network on which the peer server listens.
class ListeningNetwork final : public io::Network, public io::ListenHandler {
 public:
  explicit ListeningNetwork(io::Network& outer) : outer_(outer) {}
  base::Result<std::unique_ptr<io::Listener>> listen(const io::Address& address, io::ListenHandler& handler) override;
  std::unique_ptr<io::Stream> connect(const io::Address& address, io::StreamHandler& handler) override {
    return outer_.connect(address, handler);
  }
  // Hands the stream to the listener, or drops it if there is none.
  void on_accept(std::unique_ptr<io::Stream> stream) override;

 private:
  class Listener;

  io::Network& outer_;
  io::ListenHandler* listener_ = nullptr;
};

class Network final : public io::Network {
 public:
  explicit Network(const io::World& outer, const LineageGuard* guard = nullptr);
  Network(const Network&) = delete;
  Network& operator=(const Network&) = delete;

  // `outer` with this network, for requests to other members.
  const io::World& world() const { return world_; }
  // `outer` with the ListeningNetwork, for the peer server.
  const io::World& server_world() const { return server_world_; }
  ListeningNetwork& listening() { return listening_; }
  const LineageGuard* lineage_guard() const { return guard_; }
  // Null removes the route. Open connections are not affected.
  void set_alternate_route(AlternateRoute* route) { route_ = route; }

  base::Result<std::unique_ptr<io::Listener>> listen(const io::Address& address, io::ListenHandler& handler) override;
  std::unique_ptr<io::Stream> connect(const io::Address& address, io::StreamHandler& handler) override;

 private:
  io::Network& outer_;
  ListeningNetwork listening_;
  const io::World world_;
  const io::World server_world_;
  const LineageGuard* const guard_;
  AlternateRoute* route_ = nullptr;
};

}  // namespace peer
