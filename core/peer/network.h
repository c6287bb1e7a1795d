// core/peer/network.h: a member's network, on which it also reaches members that it cannot dial.
//
// What is dialled at the address of such a member goes over a connection that this one has made (reverse_pool.h); and what others send over
// connections that this member has made for them comes to the peers' server, as if they had dialled.
#pragma once

#include <memory>

#include "io/network.h"
#include "io/world.h"

namespace peer {

// Another way than to dial.
class AlternateRoute {
 public:
  // Null: there is none, and no need of one.
  virtual std::unique_ptr<io::Stream> connect_around(const io::Address& address, io::StreamHandler& handler) = 0;

 protected:
  ~AlternateRoute() = default;
};

// Where the peers' server listens.
class ListeningNetwork final : public io::Network, public io::ListenHandler {
 public:
  explicit ListeningNetwork(io::Network& outer) : outer_(outer) {}
  base::Result<std::unique_ptr<io::Listener>> listen(const io::Address& address, io::ListenHandler& handler) override;
  std::unique_ptr<io::Stream> connect(const io::Address& address, io::StreamHandler& handler) override {
    return outer_.connect(address, handler);
  }
  // For whoever listens; dropped when nobody does.
  void on_accept(std::unique_ptr<io::Stream> stream) override;

 private:
  class Listener;

  io::Network& outer_;
  io::ListenHandler* listener_ = nullptr;
};

class Network final : public io::Network {
 public:
  explicit Network(const io::World& outer);
  Network(const Network&) = delete;
  Network& operator=(const Network&) = delete;

  // `outer` with this in the place of its network: for questions to other members.
  const io::World& world() const { return world_; }
  // `outer` with the door: for the peers' server.
  const io::World& server_world() const { return server_world_; }
  ListeningNetwork& door() { return door_; }
  // Null: there is none. Connections live on.
  void set_detour(AlternateRoute* detour) { detour_ = detour; }

  base::Result<std::unique_ptr<io::Listener>> listen(const io::Address& address, io::ListenHandler& handler) override;
  std::unique_ptr<io::Stream> connect(const io::Address& address, io::StreamHandler& handler) override;

 private:
  io::Network& outer_;
  ListeningNetwork door_;
  const io::World world_;
  const io::World server_world_;
  AlternateRoute* detour_ = nullptr;
};

}  // namespace peer
