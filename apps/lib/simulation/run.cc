// Simulation::run(): the command line of a service's simulator.
#include <algorithm>
#include <cstdio>
#include <string>

#include "apps/lib/archive/service_archive.h"
#include "apps/lib/hosting/daemon/handlers/handler_monitor.h"
#include "apps/lib/hosting/daemon/service_program.h"
#include "apps/lib/hosting/evolution/commands.h"
#include "apps/lib/hosting/settings/release.h"
#include "apps/lib/runs/arguments.h"
#include "apps/lib/runs/command_table.h"
#include "apps/lib/simulation/commands.h"
#include "apps/lib/simulation/system_watch.h"
#include "apps/runs/program.h"
#include "core/base/format.h"
#include "lockstep/simulation.h"
#include "sim/service/model/workload.h"
#include "sim/service/scenario/scenario.h"

namespace lockstep::detail {

namespace {

// An archive has no fakes, and the predicates that get this do not use them.
class NoFakes final : public TestContext {
 public:
  void check(bool /*holds*/, std::string_view /*what*/) override {}
  void reached(std::string_view /*probe*/) override {}

 private:
  std::uint64_t draw(std::optional<std::uint64_t> /*max*/) override { return 0; }
  std::list<std::any>& objects() override { return objects_; }

  std::list<std::any> objects_;
};

std::vector<archive::Invariant> invariants_of(const Workload& workload) {
  std::vector<archive::Invariant> invariants;
  for (const Check& check : workload.checks) {
    if (check.kind != Check::Kind::always || check.uses_fakes) continue;
    const auto holds = [&check](const Service& service, const Read& at) {
      NoFakes fakes;
      return check.holds(service, at, fakes);
    };
    invariants.push_back({check.name, holds});
  }
  return invariants;
}

}  // namespace

int run_simulation(const Workload& given, int argc, char** argv) {
  const std::string name = argc > 0 ? argv[0] : "simulation";  // with its path, so that printed commands can be pasted
  const auto monitor = std::make_shared<hosting::HandlerMonitor>(hosting::HandlerMonitor::Output::standard_error);
  const base::Result<sim::service::Workload> workload = sim::service::Workload::make(given, monitor.get(), simulation::watch_system);
  if (!workload) {
    base::println(stderr, "{}: {}", name, workload.error().detail);
    return 2;
  }
  if (argc > 1 && std::string(argv[1]) == "sim" && workload->definition().version > 1 && !given.make_previous) {
    base::println(stderr, "note: without Simulation::upgrade_from(), no run notices a change that lacks a test of `at.version`");
  }
  runs::Program program{name, workload->definition().name + " on " + hosting::build_text(), sim::service::make_scenarios(*workload), false};
  // A service's own bugs mostly show in an ordinary cluster, which is also what `mixed` mostly draws.
  program.weights = {{"mixed", 12},  {"cluster", 12}, {"rot", 1},     {"checks", 2},     {"renewal", 2},
                     {"lineage", 2}, {"crashes", 1},  {"archive", 1}, {"divergence", 1}, {"limits", 1}};
  const std::string about = "Tests " + workload->definition().name + " in a deterministic simulator, and against running members.";
  const hosting::ServiceProgram daemon(name, workload->definition().name, workload->definition().version, workload->make_service);
  ::service::Options replay_options;
  replay_options.handler_watch = monitor;
  const archive::Application archived = archive::service_application(name, workload->make_service, replay_options);
  const ::service::Schema schema(workload->make_service());
  const runs::CommandGroup real{
      "Test real members",
      {simulation::drive_command(*workload), simulation::check_command(*workload), simulation::stage_command(*workload, program, daemon),
       archive::bisect_command(archived, invariants_of(*workload)),
       hosting::evolution::upgrade_check_command(archived, schema, invariants_of(given))}};
  runs::CommandGroup simulated = runs::simulator_commands(program);
  simulated.commands.push_back(simulation::debug_command(*workload, program));
  const runs::CommandTable table{name, about, {simulated, real}};
  return runs::dispatch(table, {argv + std::min(argc, 1), argv + argc});
}

}  // namespace lockstep::detail
