// profiles_sim: a service that migrates and drops its tables, in the simulator. With the variable PROFILES_LAST, its last upgrade.
#include <cstdlib>

#include "property_tests/evolution/profiles_simulation.h"

int main(int argc, char** argv) {
  const bool is_last = std::getenv("PROFILES_LAST") != nullptr;  // NOLINT(concurrency-mt-unsafe)
  return is_last ? service::testing::LastProfilesSimulation().run(argc, argv) : service::testing::ProfilesSimulation().run(argc, argv);
}
