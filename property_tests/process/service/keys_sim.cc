// keys_sim: the service of core/service/testing/features.proto with idempotency keys, in the simulator.
#include "property_tests/process/service/features_simulation.h"

int main(int argc, char** argv) { return service::testing::KeysSimulation().run(argc, argv); }
