// features_sim: the service of core/service/testing/features.proto in the simulator.
#include "property_tests/process/service/features_simulation.h"

int main(int argc, char** argv) { return service::testing::FeaturesSimulation().run(argc, argv); }
