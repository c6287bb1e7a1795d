// orders_sim: the order service in the simulator.
#include "apps/examples/orders/simulation.h"

int main(int argc, char** argv) { return shop::OrdersSimulation().run(argc, argv); }
