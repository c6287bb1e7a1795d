// accounts_sim: a service with several versions in the simulator.
#include "property_tests/process/service/accounts_simulation.h"

int main(int argc, char** argv) { return service::testing::AccountsSimulation().run(argc, argv); }
