// The commands `replay` and `shrink`: one trace again, and a smaller one that fails alike.
#include <cstdio>

#include "apps/lib/runs/commands.h"
#include "apps/lib/runs/isolated_run.h"
#include "apps/lib/runs/isolated_shrink.h"
#include "io/real/whole_file.h"

namespace runs::inline lockstep_internal {

namespace {

void print_verdict(const char* who, const sim::Verdict& verdict) {
  std::printf("%s: %s%s%s%s%s\n", who, std::string(sim::to_text(verdict.kind)).c_str(), verdict.oracle.empty() ? "" : " (",
              verdict.oracle.c_str(), verdict.oracle.empty() ? "" : "): ", verdict.message.c_str());
}

class Progress final : public sim::ShrinkProgress {
 public:
  void on_progress(const sim::Plan& smallest, std::uint64_t runs) override {
    if (runs % 50 != 0) return;
    std::fprintf(stderr, "%llu runs: %u machines, %zu operations, %zu scheduled faults, %zu fault rates, %zu pinned faults\n", static_cast<unsigned long long>(runs),
                 machines_of(smallest), smallest.operations.size(), smallest.actions.size(), smallest.rates.size(), smallest.pins.size());
  }
};

std::string cause_of_other_digest(const Program& program, const sim::Trace& trace) {
  if (program.runs_etcd || trace.build != trace_build(program)) return "differs from the recorded run; a different build may have written the trace";
  return "differs from the recorded run, which this executable made, so the code is not deterministic: a handler, an action or a fake may "
         "use a clock, a random number, an address, the environment, or a variable that outlives a run";
}

}  // namespace

int run_replay(const Program& program, const Arguments& arguments) {
  const base::Result<sim::Trace> trace = read_own_trace(program, arguments.file);
  if (!trace) return refuse(program, trace.error());
  const sim::Scenario& scenario = scenario_named(program, trace->plan.scenario);
  warm_up(scenario, arguments.hang_seconds);
  if (arguments.until_turn > 0) return run_until(program, arguments, *trace);
  RunReport report;
  if (arguments.log) {
    // In this process, so that the lines are there even when the run is long.
    sim::RunOptions options;
    options.keep_log = true;
    sim::Recording recording;
    const base::Result<sim::Outcome> outcome = sim::run(scenario, trace->plan, options, &recording);
    if (!outcome) return refuse(program, outcome.error());
    for (const std::string& line : recording.log) std::printf("%s\n", line.c_str());
    report.seed = trace->plan.seed;
    report.outcome = *outcome;
  } else {
    report = run_isolated(scenario, trace->plan, {arguments.hang_seconds});
  }
  if (arguments.json) {
    std::printf("%s", to_json_line(report).c_str());
  } else {
    print_verdict("recorded", trace->verdict);
    print_verdict("replayed", report.outcome.verdict);
    const bool is_same = report.outcome.digest == trace->digest;
    std::printf("digest %s: %s\n", base::to_text(report.outcome.digest).c_str(),
                is_same ? "identical to the recorded run, bit for bit" : cause_of_other_digest(program, *trace).c_str());
  }
  return report.outcome.verdict.is_failure() ? 1 : 0;
}

int run_shrink(const Program& program, const Arguments& arguments) {
  const base::Result<sim::Trace> trace = read_own_trace(program, arguments.file);
  if (!trace) return refuse(program, trace.error());
  const sim::Scenario& scenario = scenario_named(program, trace->plan.scenario);
  warm_up(scenario, arguments.hang_seconds);
  const RunReport before = run_isolated(scenario, trace->plan, {arguments.hang_seconds});
  if (!before.outcome.verdict.is_failure()) {
    return refuse(program, {base::Code::invalid, arguments.file + ": this run does not fail in this build, so there is nothing to shrink"});
  }
  Progress progress;
  const sim::Trace failing{trace->plan, before.outcome.verdict, before.outcome.digest, trace_build(program)};
  const SmallerTrace shrunk = shrink_isolated(scenario, failing, {arguments.runs_max, 0, arguments.hang_seconds}, &progress);
  const sim::Trace& smaller = shrunk.trace;
  if (const base::Status written = io::real::write_file(arguments.output, sim::encode(smaller)); !written) return refuse(program, written.error());
  std::printf("%u -> %u machines, %zu -> %zu operations, %zu -> %zu scheduled faults, %zu -> %zu fault rates, %zu pinned faults\n"
              "%.1f -> %.1f simulated seconds, shrunk in %llu runs and %.1f CPU seconds\n",
              machines_of(trace->plan), machines_of(smaller.plan), trace->plan.operations.size(), smaller.plan.operations.size(),
              trace->plan.actions.size(), smaller.plan.actions.size(), trace->plan.rates.size(), smaller.plan.rates.size(),
              smaller.plan.pins.size(), static_cast<double>(trace->plan.duration.count()) / 1e9,
              static_cast<double>(smaller.plan.duration.count()) / 1e9, static_cast<unsigned long long>(shrunk.runs), cpu_seconds_spent());
  print_verdict("smaller trace", smaller.verdict);
  std::printf("  replay: %s replay %s\n", program.name.c_str(), arguments.output.c_str());
  std::printf("  report: %s report %s -o report.html\n", program.name.c_str(), arguments.output.c_str());
  return 0;
}

}  // namespace runs
