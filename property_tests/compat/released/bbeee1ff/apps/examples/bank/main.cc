// bankd: one member of the bank.
#include "apps/examples/bank/bank.h"

int main(int argc, char** argv) { return lockstep::serve<bank::Bank>(argc, argv); }
