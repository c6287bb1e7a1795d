// The factory of the simulated world.
#include "property_tests/properties/worlds/sim_machines.h"

namespace property_tests::worlds {

std::unique_ptr<WorldUnderTest> make_world() { return std::make_unique<SimWorldUnderTest>(); }

}  // namespace property_tests::worlds
