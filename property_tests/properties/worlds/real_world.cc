// The factory of this machine's world.
#include "property_tests/properties/worlds/real_machine.h"

namespace property_tests::worlds {

std::unique_ptr<WorldUnderTest> make_world() { return std::make_unique<RealWorldUnderTest>(); }

}  // namespace property_tests::worlds
