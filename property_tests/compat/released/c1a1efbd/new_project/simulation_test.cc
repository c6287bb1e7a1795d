// tally_test: runs the actions and checks of simulation.h without a cluster.
#include <doctest/doctest.h>

#include "simulation.h"

TEST_CASE("the checks hold for random sequences of actions") { CHECK(tally::make_simulation().find_counterexample() == ""); }
