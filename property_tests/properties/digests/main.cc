// The tool's simulator without its other commands, which would take minutes to build with sanitizers.
#include "apps/runs/program.h"
#include "sim/etcd/scenario/cluster.h"
#include "sim/etcd/scenario/membership.h"
#include "sim/etcd/scenario/single.h"

int main(int argc, char** argv) {
  runs::Program program{"digests_sim", "digests_sim", {}};
  program.scenarios.push_back(sim::etcd::make_single());
  program.scenarios.push_back(sim::etcd::make_cluster());
  program.scenarios.push_back(sim::etcd::make_membership());
  return runs::run(program, argc, argv);
}
