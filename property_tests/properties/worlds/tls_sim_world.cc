// The factory of the simulated world with its model of TLS.
#include "io/sim/tls.h"
#include "property_tests/properties/worlds/secure_world.h"
#include "property_tests/properties/worlds/sim_machines.h"

namespace property_tests::worlds {

std::unique_ptr<WorldUnderTest> make_world() {
  return std::make_unique<SecureWorldUnderTest<SimWorldUnderTest>>([](const io::World& world) {
    return std::make_shared<io::sim::ModelTrust>(world, io::sim::ModelCertificate{{"", {"one"}, {}, "1"}, "authority"}, io::Admission(), 0);
  });
}

}  // namespace property_tests::worlds
