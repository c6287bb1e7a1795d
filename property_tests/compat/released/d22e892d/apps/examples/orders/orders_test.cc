#include <doctest/doctest.h>

#include "apps/examples/orders/simulation.h"

TEST_CASE("each order is charged once, and its events have no gap") { CHECK(shop::OrdersSimulation().find_counterexample() == ""); }
