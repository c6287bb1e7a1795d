#include "apps/lib/runs/arguments.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "apps/lib/runs/campaign/commands.h"
#include "apps/lib/runs/commands.h"
#include "core/base/number.h"
#include "core/base/text.h"
#include "sim/plan/catalogue.h"

namespace runs::inline lockstep_internal {

namespace {

base::Status take_kinds(std::string_view names, std::vector<io::sim::FaultKind>& out) {
  if (names.empty()) return usage_error("--without must not be empty");
  for (const std::string_view part : base::split(names, ',')) {
    const std::string name(part);
    const std::optional<io::sim::FaultKind> kind = sim::fault_named(name);
    if (!kind) return usage_error("--without: unknown fault kind `" + name + "`; docs/internals/data/faults.md lists the kinds");
    if (!sim::can_be_left_out(*kind)) return usage_error("--without cannot disable `" + name + "`, because it results from other faults");
    out.push_back(*kind);
  }
  return {};
}

// The flags whose values need parsing.
base::Status take(const Flags::Value& value, Arguments& out) {
  const std::string& key = value.name;
  if (key == "without") return take_kinds(value.text, out.without);
  if ((key == "seed" || key == "seeds") && !parse_seeds(value.text, out.seeds)) return bad_value(value, "a number or a range such as 1..200");
  if (key == "jobs" && !parse_jobs(value.text, out.jobs)) return bad_value(value, "a number from 1 to 256");
  const std::optional<std::uint64_t> number = base::parse_number<std::uint64_t>(value.text);
  if (key == "runs") {
    if (!number) return bad_value(value, "a number");
    out.runs_max = *number;
  }
  if (key == "until") {
    if (!number || *number == 0) return bad_value(value, "a turn number of 1 or more");
    out.until_turn = *number;
  }
  if (key == "time-limit" || key == "cpu-limit" || key == "hang-limit") {
    if (!number) return bad_value(value, "a whole number of seconds");
    (key == "time-limit" ? out.seconds_max : key == "cpu-limit" ? out.cpu_seconds_max : out.hang_seconds) = static_cast<double>(*number);
  }
  return {};
}

enum class Needs : std::uint8_t { nothing, trace, trace_and_output };

base::Result<Arguments> read_arguments(const Flags& flags, Needs needs) {
  Arguments out;
  for (const Flags::Value& value : flags.values()) {
    if (const base::Status taken = take(value, out); !taken) return base::fail(taken.error());
  }
  out.scenario = flags.text("scenario");
  out.until_oracle = flags.text("until-oracle");
  out.output = flags.text("output");
  out.traces = flags.text("traces");
  out.digests = flags.text("digests");
  out.json = flags.has("json");
  out.verbose = flags.has("verbose");
  out.focused = flags.has("focused");
  out.sweep = flags.has("sweep") || flags.has("guided");
  out.whole_sweep = flags.has("sweep") && out.seeds.first == out.seeds.last;
  out.all_traces = flags.has("all-traces");
  out.twice = flags.has("twice");
  out.stop_at_failure = flags.has("stop-at-failure");
  out.log = flags.has("log");
  const std::vector<std::string>& files = flags.words();
  if (needs == Needs::nothing && !files.empty()) return usage_error("unexpected argument `" + files[0] + "`");
  if (needs != Needs::nothing && files.size() != 1) return usage_error("name exactly one trace file");
  if (needs == Needs::trace_and_output && out.output.empty()) return usage_error("name the output file with -o");
  if (out.until_turn > 0 && out.json) return usage_error("--until cannot be combined with --json");
  if (!files.empty()) out.file = files[0];
  return out;
}

}  // namespace

bool parse_seeds(std::string_view text, Seeds& out) {
  const std::size_t dots = text.find("..");
  const auto first = base::parse_number<std::uint64_t>(text.substr(0, dots));
  const auto last = dots == std::string_view::npos ? first : base::parse_number<std::uint64_t>(text.substr(dots + 2));
  if (!first || !last || *first > *last) return false;
  out = {*first, *last};
  return true;
}

bool parse_jobs(std::string_view text, unsigned& out) {
  out = base::parse_number<unsigned>(text).value_or(0);
  return out >= 1 && out <= 256;
}

CommandGroup simulator_commands(const Program& program) {
  const auto with = [&program](int (*command)(const Program&, const Arguments&), Needs needs) {
    return [&program, command, needs](const Flags& flags) -> base::Result<int> {
      const base::Result<Arguments> arguments = read_arguments(flags, needs);
      if (!arguments) return base::fail(arguments.error());
      return command(program, *arguments);
    };
  };
  std::string scenarios;
  for (const auto& one : program.scenarios) scenarios.append(scenarios.empty() ? "\n\nScenarios: " : ", ").append(one->name());
  const Flag scenario{"scenario", "NAME", "scenario to simulate", program.scenarios.empty() ? "" : program.scenarios.front()->name()};
  const Flag seeds{"seeds", "A..B", "range of seeds to run, including both ends", "1..1"};
  std::vector<Command> commands;
  commands.push_back(
      {"sim", "", "run simulations with injected faults",
       "Runs one deterministic simulation per seed, and checks each run with the scenario's oracles. The first 20 failing runs are "
       "saved as trace files, which you can replay, shrink and report. For a long search, use `campaign`." + scenarios,
       {scenario,
        {"seed", "N", "run only this seed"},
        seeds,
        {"jobs", "N", "number of simulations to run in parallel", "1"},
        {"twice", "", "run each seed twice, and fail if the digests of the two runs differ"},
        {"focused", "", "make every run a short, dense run of one or two features"},
        {"sweep", "", "aim each kind of fault at each protocol event and member; without a range of seeds, until all were tried"},
        {"guided", "", "the same as --sweep, for exactly the given seeds"},
        {"without", "FAULT,...", "disable these kinds of faults; docs/internals/data/faults.md lists the kinds"},
        {"stop-at-failure", "", "stop after the first failing run"},
        {"until-oracle", "NAME", "stop when this oracle reports a failure, or 30 CPU seconds after the first failure of another oracle"},
        {"time-limit", "SECONDS", "stop after this wall-clock time; 0 means no limit", "0"},
        {"cpu-limit", "SECONDS", "stop when all runs together have used this CPU time; 0 means no limit", "0"},
        kHangLimitFlag,
        {"traces", "DIR", "directory for the traces of failing runs", "."},
        {"all-traces", "", "also save the traces of passing runs"},
        {"digests", "FILE", "write the seed and the digest of each run to this file"},
        {"verbose", "", "also print the counts of operations, crashes, faults and coverage probes"},
        kJsonFlag},
       "sim --seeds 1..100 --jobs 4",
       "0 no run failed; 1 a run failed, hung or was not deterministic, or no run was completed; 2 invalid command line.",
       with(run_sim, Needs::nothing)});
  commands.push_back(campaign::campaign_command(program));
  commands.push_back(campaign::merge_command());
  commands.push_back(
      {"replay", "TRACE", "run a simulation again from its trace",
       "Runs the simulation that a trace file describes, and compares its verdict and digest with the recorded ones.",
       {{"log", "", "print the log lines of the simulated members"},
        {"until", "TURN", "stop after this turn (one step of the event loop), and print the state of members, disks, clients and messages"},
        kHangLimitFlag,
        kJsonFlag},
       "replay failure.trace.json --log",
       "0 the run passed, or --until printed the state; 1 the run failed; 2 invalid command line or trace.",
       with(run_replay, Needs::trace)});
  commands.push_back(
      {"shrink", "TRACE -o FILE", "reduce a failing trace to a smaller one",
       "Removes machines, operations and faults from a failing trace for as long as the run still fails in the same way.",
       {{"output", "FILE", "file for the smaller trace", "", 'o'},
        {"runs", "N", "maximum number of simulations to try", "2000"},
        kHangLimitFlag},
       "shrink failure.trace.json -o small.trace.json",
       "0 the smaller trace was written; 2 invalid command line or file, or the trace does not fail.",
       with(run_shrink, Needs::trace_and_output)});
  commands.push_back(
      {"report", "TRACE -o FILE", "draw a simulation as an HTML page",
       "Replays a trace and writes its timeline as one HTML page, which needs no network access. It also prints the faults and operations of a short run.",
       {{"output", "FILE", "file for the HTML page", "", 'o'}, kHangLimitFlag},
       "report small.trace.json -o report.html",
       "0 the run passed; 1 the run failed; 2 invalid command line or file.",
       with(run_report, Needs::trace_and_output)});
  commands.push_back(
      {"compare", "", "measure how removing one operation changes a run",
       "Runs each seed with and without one of its client operations, and counts the simulator's random decisions that change. "
       "Shrinking works only if few of them do." + scenarios,
       {scenario, seeds, kJsonFlag},
       "compare --seeds 1..20",
       "0 less than 1% of the shared decisions of each kind changed; 1 more of them changed; 2 invalid command line.",
       with(run_compare, Needs::nothing)});
  return {"Simulate", std::move(commands)};
}

}  // namespace runs
