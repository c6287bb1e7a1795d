// tallyd: one member of a cluster. `--help` lists its flags.
#include "service.h"

int main(int argc, char** argv) { return lockstep::serve<tally::Counters>(argc, argv); }
