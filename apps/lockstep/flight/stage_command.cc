// lockstep stage RECORDING...
#include <cstdio>

#include "apps/lockstep/client/shell_word.h"
#include "apps/lockstep/flight/command_line.h"
#include "apps/lockstep/flight/commands.h"
#include "apps/lockstep/flight/staged_plan.h"
#include "apps/lockstepd/recorded_flags.h"
#include "apps/runs/commands.h"
#include "apps/runs/isolated_run.h"

namespace lockstep {
namespace {

constexpr std::string_view kStageUsage =
    "lockstep stage RECORDING... -o TRACE   re-enacts the end of the first recording in the simulator\n\n"
    "The last requests and faults become a plan, which runs on empty disks under one seed after the other. The search ends at the recorded\n"
    "crash. Where there was none, it ends at any promise that a run breaks.\n"
    "Exit codes: 0 a run failed so, and is the trace; 1 none did, and the trace is the first run; 2 anything else is wrong.\n";
constexpr Flag kStageFlags[] = {
    {"output", "TRACE", "where the trace goes", 'o'},
    {"until", "TURN", "the incident is this turn of the first recording"},
    {"seeds", "N", "how many runs to try; 1000 if not given"},
};

// Progress is not judged: the load of a daemon may be more than a simulated member has to bear.
bool fails_like(const IncidentLog& incident, const sim::Verdict& verdict) {
  const flight::End& end = incident.recording.end;
  const bool is_crash = verdict.kind == sim::VerdictKind::crash;
  if (end.kind != flight::EndKind::crashed || incident.played.end == Played::End::early)
    return is_crash || verdict.kind == sim::VerdictKind::safety;
  const auto says = [&](std::string_view text) { return verdict.message.find(text) != std::string::npos; };
  return is_crash && (end.text.starts_with("SIG") ? !says("ASSERT(") : says(end.text));
}

void print_staged(const std::vector<IncidentLog>& incident_logs, const Staged& staged) {
  for (const IncidentLog& one : incident_logs) std::printf("%s: %s\n", one.recording.head.member.c_str(), one.played.words.c_str());
  std::printf("staged: members %u, requests %zu, faults %zu\n", staged.plan.members, staged.plan.operations.size(),
              staged.plan.actions.size());
  std::string left_out;
  for (const auto& [method, count] : staged.left_out)
    left_out.append(left_out.empty() ? "" : ", ").append(method).append(" " + std::to_string(count));
  if (!left_out.empty()) std::printf("left out: %s\n", left_out.c_str());
  std::fflush(stdout);
}

base::Result<int> stage_with(const runs::Program& program, const Flags& flags) {
  const base::Result<std::string> to = output_flag(flags);
  const base::Result<std::uint64_t> seeds = flags.has("seeds") ? positive_flag(flags, "seeds") : base::Result<std::uint64_t>(1000U);
  if (!to || !seeds) return base::fail(to ? seeds.error() : to.error());
  const base::Result<std::vector<IncidentLog>> incident_logs = incident_named(flags);
  if (!incident_logs) return base::fail(incident_logs.error());
  const base::Result<etcd::ServerConfig> config = lockstepd::config_of(incident_logs->front().recording.head);
  if (!config) return base::fail(config.error());
  const Staged staged = stage(*incident_logs, *config);
  print_staged(*incident_logs, staged);
  const sim::Scenario& scenario = runs::scenario_named(program, staged.plan.scenario);
  sim::Findings unused;
  if (const auto tenant = scenario.make_tenant(staged.plan, unused); !tenant) return base::fail(tenant.error());

  for (std::uint64_t seed = 1; seed <= *seeds; ++seed) {
    const sim::Plan plan = varied(staged.plan, seed);
    const sim::Outcome outcome = runs::run_isolated(scenario, plan).outcome;
    const bool is_found = fails_like(incident_logs->front(), outcome.verdict);
    if (seed > 1 && !is_found) continue;
    const base::Status written = runs::write_file(*to, sim::encode({plan, outcome.verdict, outcome.digest, program.build}));
    if (!written) return base::fail(written.error());
    if (!is_found) continue;
    std::printf("seed %s fails: %s\nmake it smaller: lockstep shrink %s -o smaller.trace.json\n", std::to_string(seed).c_str(),
                outcome.verdict.message.c_str(), shell_word(*to).c_str());
    return 0;
  }
  std::printf("none of %s runs fails so; %s is the first\n", std::to_string(*seeds).c_str(), to->c_str());
  return 1;
}

}  // namespace

int run_stage(const runs::Program& program, std::span<const std::string> arguments) {
  return run_with_flags(arguments, kStageFlags, kStageUsage, [&](const Flags& flags) { return stage_with(program, flags); });
}

}  // namespace lockstep
