// property_tests/properties/worlds/secure_world.h: a world with TLS on every address, for running the network's contract tests over TLS.
#pragma once

#include <memory>
#include <utility>

#include "io/tls/secure_network.h"
#include "io/with_network.h"
#include "property_tests/properties/worlds/world_under_test.h"

namespace property_tests::worlds {

// A world whose timers never fire. On a busy machine, hundreds of simultaneous handshakes can outlast the listener's timeout.
class WorldWithoutTimers final : private io::Clock {
 public:
  explicit WorldWithoutTimers(const io::World& outer)
      : clock_(outer.clock), world_{*this, outer.loop, outer.disk, outer.network, outer.random, outer.workers, outer.observer} {}

  const io::World& world() const { return world_; }

 private:
  base::Instant now() const override { return clock_.now(); }
  base::WallTime wall_now() const override { return clock_.wall_now(); }
  void arm(io::Timer& /*timer*/, base::Instant /*deadline*/) override {}
  void disarm(io::Timer& /*timer*/) override {}

  const io::Clock& clock_;
  const io::World world_;
};

template <typename Outer>
class SecureWorldUnderTest final : public Outer {
 public:
  // Each machine has a Trust of its own, from its world.
  template <typename MakeTrust>
  explicit SecureWorldUnderTest(const MakeTrust& make_trust) {
    network_one_.secure_clients(make_trust(Outer::member()));
    network_two_.secure_clients(make_trust(Outer::other()));
  }
  // A test may end while a worker thread runs a step of a handshake, and the networks own those steps.
  ~SecureWorldUnderTest() override { Outer::abandon(); }

  const io::World& member() override { return secure_one_; }
  const io::World& other() override { return secure_two_; }
  io::Address address(std::uint16_t port) const override {
    io::Address address = Outer::address(port);
    address.security = io::Security::clients;
    return address;
  }

 private:
  WorldWithoutTimers listening_{Outer::member()};
  io::tls::SecureNetwork network_one_{listening_.world()};
  io::tls::SecureNetwork network_two_{Outer::other()};
  const io::World secure_one_ = io::with_network(Outer::member(), network_one_);
  const io::World secure_two_ = io::with_network(Outer::other(), network_two_);
};

}  // namespace property_tests::worlds
