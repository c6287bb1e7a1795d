// property_tests/properties/worlds/sim_machines.h: the simulated world: two machines of one simulation, without faults.
#pragma once

#include <chrono>

#include "io/sim/simulation.h"
#include "property_tests/properties/worlds/world_under_test.h"

namespace property_tests::worlds {

class SimWorldUnderTest : public WorldUnderTest {
 public:
  const io::World& member() override { return one_.world(); }
  const io::World& other() override { return two_.world(); }
  io::Address address(std::uint16_t port) const override { return io::Address{"one", port}; }
  bool run_until(const std::function<bool()>& done) override { return simulation_.run_until(done, std::chrono::minutes(10)); }
  void settle() override { simulation_.run_for(std::chrono::seconds(2)); }

 protected:
  // Drops all jobs, so that their owners may be destroyed.
  void abandon() {
    one_.end();
    two_.end();
  }

 private:
  static constexpr std::uint64_t kSeed = 1;
  io::sim::Simulation simulation_{kSeed};
  io::sim::Node& one_ = simulation_.add_node("one");
  io::sim::Node& two_ = simulation_.add_node("two");
};

}  // namespace property_tests::worlds
