#include <doctest/doctest.h>

#include "apps/examples/queue/simulation.h"

TEST_CASE("the queue behaves like its model") { CHECK(jobs::QueueSimulation().find_counterexample() == ""); }
