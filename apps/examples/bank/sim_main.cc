// bank_sim: the bank in the simulator.
#include "apps/examples/bank/workload.h"
#include "apps/runs/program.h"

int main(int argc, char** argv) {
  runs::Program program{"bank_sim", EXAMPLE_BUILD, {}};
  program.scenarios.push_back(sim::service::make_scenario(bank::make_workload()));
  return runs::run(program, argc, argv);
}
