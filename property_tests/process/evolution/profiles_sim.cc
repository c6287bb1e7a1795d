// profiles_sim: a service that migrates and drops its tables, in the simulator. With the variable PROFILES_LAST, its last upgrade.
// With TOTALS or STOCK, the service of totals_simulation.h or of stock_simulation.h instead.
#include <cstdlib>

#include "property_tests/process/evolution/profiles_simulation.h"
#include "property_tests/process/evolution/stock_simulation.h"
#include "property_tests/process/evolution/totals_simulation.h"

int main(int argc, char** argv) {
  if (std::getenv("TOTALS") != nullptr) return service::testing::TotalsSimulation().run(argc, argv);  // NOLINT(concurrency-mt-unsafe)
  if (std::getenv("STOCK") != nullptr) return service::testing::StockSimulation().run(argc, argv);    // NOLINT(concurrency-mt-unsafe)
  const bool is_last = std::getenv("PROFILES_LAST") != nullptr;                                       // NOLINT(concurrency-mt-unsafe)
  return is_last ? service::testing::LastProfilesSimulation().run(argc, argv) : service::testing::ProfilesSimulation().run(argc, argv);
}
