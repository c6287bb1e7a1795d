// bank_sim: the bank in the simulator.
#include "apps/examples/bank/simulation.h"

int main(int argc, char** argv) { return bank::BankSimulation().run(argc, argv); }
