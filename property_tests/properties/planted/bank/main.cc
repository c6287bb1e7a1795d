// bankd: one member of the bank.
#include "property_tests/properties/planted/bank/bank.h"

int main(int argc, char** argv) { return lockstep::serve<bank::Bank>(argc, argv); }
