// people_sim: the profiles service in the simulator.
#include "apps/examples/profiles/simulation.h"

int main(int argc, char** argv) { return people::PeopleSimulation().run(argc, argv); }
