// jobs_sim: the job queue in the simulator.
#include "apps/examples/queue/simulation.h"

int main(int argc, char** argv) { return jobs::QueueSimulation().run(argc, argv); }
