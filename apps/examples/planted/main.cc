// planted_sim: the scenarios `jobs` and `bank` on code with planted bugs. The variable LOCKSTEP_BUG selects one (../plant.py).
#include "apps/examples/bank/workload.h"
#include "apps/examples/queue/sim/workload.h"
#include "apps/runs/program.h"

int main(int argc, char** argv) {
  runs::Program program{"planted_sim", EXAMPLE_BUILD, {}};
  program.scenarios.push_back(sim::service::make_scenario(jobs::make_workload()));
  program.scenarios.push_back(sim::service::make_scenario(bank::make_workload()));
  return runs::run(program, argc, argv);
}
