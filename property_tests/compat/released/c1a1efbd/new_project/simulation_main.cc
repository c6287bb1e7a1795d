// tally_sim: runs clusters of the service under disk, network and clock faults. `--help` lists its commands.
#include "simulation.h"

int main(int argc, char** argv) { return tally::make_simulation().run(argc, argv); }
