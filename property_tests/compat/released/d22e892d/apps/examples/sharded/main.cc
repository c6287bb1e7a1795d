// shardd: one member of one shard's cluster.
#include "apps/examples/sharded/counters.h"

int main(int argc, char** argv) { return lockstep::serve<sharded::Counters>(argc, argv); }
