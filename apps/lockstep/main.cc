// lockstep: the command table of the tool. After a change, `ninja -C build cli-reference` regenerates docs/reference/cli.md.
#include <algorithm>
#include <string>
#include <vector>

#include "apps/lib/runs/arguments.h"
#include "apps/lib/hosting/settings/release.h"
#include "apps/lockstep/archive/commands.h"
#include "apps/lockstep/cluster/commands.h"
#include "apps/lockstep/commands.h"
#include "apps/lockstep/flight/commands.h"
#include "apps/lockstep/snapshot/commands.h"
#include "apps/runs/program.h"
#include "core/base/format.h"
#include "sim/etcd/disaster/disaster_scenario.h"
#include "sim/etcd/disaster/lineage_scenario.h"
#include "sim/etcd/discovery/newcomers.h"
#include "sim/etcd/import/import_scenario.h"
#include "sim/etcd/scenario/archive.h"
#include "sim/etcd/scenario/checks.h"
#include "sim/etcd/scenario/cluster.h"
#include "sim/etcd/scenario/life.h"
#include "sim/etcd/scenario/membership.h"
#include "sim/etcd/scenario/single.h"
#include "sim/etcd/standby/standby_scenario.h"

namespace {

runs::Program this_program() {
  runs::Program program{"lockstep", hosting::build_text(), {}};
  program.scenarios.push_back(sim::etcd::make_single());
  program.scenarios.push_back(sim::etcd::make_rot());
  program.scenarios.push_back(sim::etcd::make_checks());
  program.scenarios.push_back(sim::etcd::make_cluster());
  program.scenarios.push_back(sim::etcd::make_membership());
  program.scenarios.push_back(sim::etcd::make_sparse());
  program.scenarios.push_back(sim::etcd::make_discovery());
  program.scenarios.push_back(sim::etcd::make_import());
  program.scenarios.push_back(sim::etcd::make_disaster());
  program.scenarios.push_back(sim::etcd::make_lineage());
  program.scenarios.push_back(sim::etcd::make_repair());
  program.scenarios.push_back(sim::etcd::make_renewal());
  program.scenarios.push_back(sim::etcd::make_standby());
  program.scenarios.push_back(sim::etcd::make_archive());
  program.scenarios.push_back(sim::etcd::make_life());
  program.scenarios.push_back(sim::etcd::make_steady(20));
  program.scenarios.push_back(sim::etcd::make_steady(40));
  program.scenarios.push_back(sim::etcd::make_steady(200));
  // Most bugs need a cluster, and the steady scenarios exist for measurements.
  program.weights = {{"cluster", 24}, {"membership", 16}, {"single", 10}, {"repair", 10}, {"standby", 6}, {"sparse", 10},   {"rot", 1},
                     {"discovery", 1}, {"import", 2},     {"disaster", 2}, {"archive", 3},
                     {"steady-20", 1}, {"steady-40", 1}, {"steady-200", 1}};
  return program;
}

runs::CommandTable command_table(const runs::Program& program) {
  using namespace lockstep;
  std::vector<runs::Command> archive_commands = archive::reading_commands(etcd_archive());
  archive_commands.insert(archive_commands.begin(), archive_follow_command());
  archive_commands.push_back(archive_expired_command());
  return {program.name,
          "Operates, diagnoses and backs up clusters of your own service, of lockstepd and of etcd, and measures and simulates etcd v3 servers. `lockstep --version` prints the version.",
          {{"Operate a cluster",
            {found_command(), status_command(), doctor_command(), member_list_command(), member_add_command(), member_promote_command(), member_update_command(),
             member_remove_command(), alarm_disarm_command(), crashes_list_command(), crashes_enable_command(),
             crashes_retry_work_command(), crashes_discard_work_command(),
             upgrade_status_command(), upgrade_finalize_command(), upgrade_ignore_tasks_command(),
             promote_command(), snapshot_save_command(), snapshot_export_command(), snapshot_restore_command(), snapshot_release_command(),
             snapshot_status_command(), snapshot_hashkv_command()}},
           {"Restore to any moment", archive_commands},
           // A recording is a directory too, so its forms of `replay` and `report` come before those for data directories.
           {"Investigate an incident",
            {flight_list_command(), flight_save_command(), flight_export_command(), replay_recording_command(), report_recording_command(),
             stage_command(program), replay_directory_command(), report_directory_command()}},
           {"Write a service", {new_command(), export_raw_command()}},
           {"Test real servers", {bench_command(), drive_command(), check_command()}},
           runs::simulator_commands(program),
           {"Test the simulator", {bugs_command(), mutate_command(), faults_command()}}}};
}

}  // namespace

int main(int argc, char** argv) {
  const runs::Program program = this_program();
  if (argc > 1 && std::string(argv[1]) == "--version") {
    base::println("{}", program.build);
    return runs::finish_output(0);
  }
  return runs::dispatch(command_table(program), {argv + std::min(argc, 1), argv + argc});
}
