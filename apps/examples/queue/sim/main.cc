// jobs_sim: the job queue in the simulator.
#include "apps/examples/queue/sim/workload.h"
#include "apps/runs/program.h"

int main(int argc, char** argv) {
  runs::Program program{"jobs_sim", EXAMPLE_BUILD, {}};
  program.scenarios.push_back(sim::service::make_scenario(jobs::make_workload()));
  return runs::run(program, argc, argv);
}
