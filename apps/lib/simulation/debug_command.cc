// The command `debug`: replays a trace in gdb, and stops in one handler.
//
// Members, trials and checks run each handler many times. This stops in the first run of the reference, whose tables are plain maps.
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <string>
#include <utility>

#include "apps/lib/runs/commands.h"
#include "apps/lib/simulation/commands.h"
#include "core/base/format.h"
#include "sim/run.h"
#include "sim/service/scenario/scenario.h"

// A debugger finds these two by their names.
namespace lockstep::detail {

const void* volatile chosen_handler = nullptr;

[[gnu::noinline]] void before_chosen_handler() { asm volatile(""); }

}  // namespace lockstep::detail

namespace simulation::inline lockstep_internal {

namespace {

// A breakpoint by name lies behind the function's prologue, where its arguments are valid. The address is 0 after a crash or the run's end.
constexpr const char* kGoToHandler =
    "python address = int(gdb.parse_and_eval(\"*(unsigned long*)&'lockstep::detail::chosen_handler'\")); "
    "name = address and gdb.execute(f'info symbol {address}', to_string=True).split(' in section ')[0]; "
    "name and (gdb.execute(f\"tbreak '{name}'\", to_string=True), gdb.execute('continue'))";

base::Result<int> run_to_handler(sim::service::Workload workload, runs::Program program, const sim::Plan& plan, const std::string& chosen) {
  bool was_reached = false;
  workload.before_handler = [&](const std::string& place, const void* address) {
    if (place != chosen || std::exchange(was_reached, true)) return;
    if (address == nullptr)
      base::println(stderr, "This handler is a lambda, is virtual, or fills an index. Set a breakpoint in it, and continue.");
    lockstep::detail::chosen_handler = address;
    lockstep::detail::before_chosen_handler();
  };
  program.scenarios = sim::service::make_scenarios(workload);
  const base::Result<sim::Outcome> outcome = sim::run(runs::scenario_named(program, plan.scenario), plan, {}, nullptr);
  if (!outcome) return base::fail(outcome.error());
  if (!was_reached) return base::fail(base::Code::not_found, "entry " + chosen + " runs no handler; `report` shows the entries that do");
  base::println("{} {}", sim::to_text(outcome->verdict.kind), outcome->verdict.message);
  return outcome->verdict.is_failure() ? 1 : 0;
}

base::Result<int> debug_trace(const sim::service::Workload& workload, const runs::Program& program, const runs::Flags& flags) {
  if (flags.words().size() != 1) return runs::usage_error("expected one TRACE");
  std::string entry = flags.text("entry");
  if (entry.empty() || entry.find_first_not_of("0123456789.") != std::string::npos) {
    return runs::usage_error("--entry takes an entry as `report` shows it, such as 12 or 12.2");
  }
  if (entry.ends_with(".1")) entry.resize(entry.size() - 2);
  const base::Result<sim::Trace> trace = runs::read_own_trace(program, flags.words().front());
  if (!trace) return base::fail(trace.error());
  if (flags.has("no-gdb")) return run_to_handler(workload, {program.name, program.build, {}}, trace->plan, entry);

  std::error_code error;
  const std::string self = std::filesystem::read_symlink("/proc/self/exe", error);
  ::execlp("gdb", "gdb", "-q", "-ex", "python gdb.Breakpoint('lockstep::detail::before_chosen_handler', internal=True).silent = True",
           "-ex", "run", "-ex", kGoToHandler, "--args", (error ? program.name : self).c_str(), "debug", "--no-gdb", "--entry",
           entry.c_str(), "--", flags.words().front().c_str(), nullptr);
  return base::fail(base::Code::io, std::string("cannot start gdb: ") + std::strerror(errno) + "; install it, or see --no-gdb");
}

}  // namespace

runs::Command debug_command(const sim::service::Workload& workload, const runs::Program& program) {
  return {
      .name = "debug",
      .arguments = "TRACE --entry ENTRY",
      .summary = "replay a trace in gdb, and stop in the handler of one entry",
      .description = "It stops once, although several members and checks run that handler. To see its variables, build with `-O0 -g`.",
      .flags = {{"entry", "ENTRY", "the log entry, as `report` shows it: 12, or 12.2 for the second handler of that entry"},
                {"no-gdb", "", "for a debugger that you start yourself: only call lockstep::detail::before_chosen_handler at that place"}},
      .example = "debug small.trace.json --entry 12",
      .exit_codes = "That of gdb; 2 invalid command line or trace.",
      .run = [&workload, &program](const runs::Flags& flags) { return debug_trace(workload, program, flags); }};
}

}  // namespace simulation
