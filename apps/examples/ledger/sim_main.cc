// ledger_sim: the ledger in the simulator.
#include "apps/examples/ledger/simulation.h"

int main(int argc, char** argv) { return ledger::LedgerSimulation().run(argc, argv); }
