// container_ledgerd: the ledger without tables. It loses its state at a restart, and only shows what the tables cost.
#include "apps/examples/ledger/model.h"

int main(int argc, char** argv) { return lockstep::serve<ledger::LedgerModel>(argc, argv); }
