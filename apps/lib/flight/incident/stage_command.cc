#include "apps/lib/flight/incident/stage_command.h"

#include <cstdio>

#include "apps/lib/flight/incident/command_line.h"
#include "apps/lib/runs/commands.h"
#include "apps/lib/runs/isolated_run.h"
#include "apps/lib/runs/shell_word.h"
#include "core/base/format.h"
#include "io/real/whole_file.h"

namespace flight::inline lockstep_internal {
namespace {

// Liveness failures do not count, because the recorded load may exceed what a simulated member is required to handle.
bool fails_like(const IncidentLog& incident, const sim::Verdict& verdict) {
  const End& end = incident.recording.end;
  const bool is_crash = verdict.kind == sim::VerdictKind::crash;
  if (end.kind != EndKind::crashed || incident.played.end == hosting::Played::End::early)
    return is_crash || verdict.kind == sim::VerdictKind::safety;
  const auto mentions = [&](std::string_view text) { return verdict.message.contains(text); };
  return is_crash && (end.text.starts_with("SIG") ? !mentions("ASSERT(") : mentions(end.text));
}

void print_staged(const std::vector<IncidentLog>& incident_logs, const Staged& staged) {
  for (const IncidentLog& one : incident_logs) base::println("{}: {}", one.recording.head.member, one.played.words);
  base::println("staged: members {}, requests {}, faults {}", staged.plan.members, staged.plan.operations.size(),
                staged.plan.actions.size());
  std::string left_out;
  for (const auto& [method, count] : staged.left_out)
    left_out.append(left_out.empty() ? "" : ", ").append(method).append(" " + std::to_string(count));
  if (!left_out.empty()) base::println("left out: {}", left_out);
  std::fflush(stdout);
}

base::Result<int> stage_with(const runs::Program& program, const StageHooks& hooks, const runs::Flags& flags) {
  const base::Result<std::string> to = output_flag(flags);
  const base::Result<std::uint64_t> seeds = hosting::positive_flag(flags, "seeds");
  if (!to || !seeds) return base::fail(to ? seeds.error() : to.error());
  const base::Result<std::vector<IncidentLog>> incident_logs = incident_named(hooks.daemon, hooks.wording, flags);
  if (!incident_logs) return base::fail(incident_logs.error());
  const base::Result<node::Config> config = hooks.config_of(incident_logs->front().recording.head);
  if (!config) return base::fail(config.error());
  const Staged staged = stage(*incident_logs, *config, hooks.stage_requests);
  print_staged(*incident_logs, staged);
  const sim::Scenario& scenario = runs::scenario_named(program, staged.plan.scenario);
  sim::Findings unused;
  if (const auto service = scenario.make_tenant(staged.plan, unused); !service) return base::fail(service.error());

  for (std::uint64_t seed = 1; seed <= *seeds; ++seed) {
    const sim::Plan plan = varied(staged.plan, seed, hooks.draw_sizes);
    const sim::Outcome outcome = runs::run_isolated(scenario, plan).outcome;
    const bool is_found = fails_like(incident_logs->front(), outcome.verdict);
    if (seed > 1 && !is_found) continue;
    const base::Status written =
        io::real::write_file(*to, sim::encode({plan, outcome.verdict, outcome.digest, runs::trace_build(program)}));
    if (!written) return base::fail(written.error());
    if (!is_found) continue;
    base::println("seed {} fails: {}\nshrink it with: {} shrink {} -o smaller.trace.json", seed, outcome.verdict.message,
                  runs::shell_word(program.name), runs::shell_word(*to));
    return 0;
  }
  base::println("none of {} runs reproduces the failure; {} is the trace of the first run", *seeds, *to);
  return 1;
}

}  // namespace

runs::Command stage_command(const runs::Program& program, const StageHooks& hooks) {
  return {.name = "stage",
          .arguments = "RECORDING... -o FILE",
          .summary = "reproduce a recorded incident in the simulator",
          .description =
              "Turns the last requests and faults before the end of the first recording into a simulation, and runs it on empty "
              "disks with one seed after another. The search stops at a run that reproduces the recorded crash. If the recording "
              "has no crash, it stops at any crash or safety violation.",
          .flags = {{"output", "FILE", "file for the trace", "", 'o'},
                    {"until", "TURN", "treat this turn of the first recording as the incident"},
                    {"seeds", "N", "maximum number of runs to try", "1000"}},
          .example = "stage incident -o incident.trace.json",
          .exit_codes =
              "0 a run reproduced the failure, and its trace was written; 1 none did, and the trace is the first run's; 2 any other error.",
          .run = [&program, hooks](const runs::Flags& flags) { return stage_with(program, hooks, flags); }};
}

}  // namespace flight
