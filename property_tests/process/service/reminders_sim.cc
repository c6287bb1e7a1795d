// reminders_sim: a service whose timers and results fill its quota, in the simulator.
#include "property_tests/process/service/reminders_simulation.h"

int main(int argc, char** argv) { return service::testing::RemindersSimulation().run(argc, argv); }
