// ledgerd: one member of the ledger.
#include "apps/examples/ledger/ledger.h"

int main(int argc, char** argv) { return lockstep::serve<ledger::Ledger>(argc, argv); }
