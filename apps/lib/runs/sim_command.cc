// The command `sim`: many seeds, and what they add up to.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <iterator>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <system_error>
#include <vector>

#include "apps/lib/runs/commands.h"
#include "apps/lib/runs/isolated_run.h"
#include "apps/lib/runs/marks.h"
#include "apps/lib/runs/progress_line.h"
#include "apps/lib/runs/sweep_batch.h"
#include "io/real/whole_file.h"
#include "sim/plan/catalogue.h"
#include "sim/plan/focused_scenario.h"
#include "sim/probes.h"

namespace runs::inline lockstep_internal {

namespace {

using Json = nlohmann::ordered_json;
using Clock = std::chrono::steady_clock;

// How long a search that waits for one oracle goes on after another has found something.
constexpr double kLooksOnForCpuSeconds = 30;

// Whose disks were spoilt, and what came of it: no run is excused silently.
struct BudgetTotals {
  std::uint64_t unspoilt = 0;
  std::uint64_t within = 0;
  std::uint64_t beyond = 0;
  std::uint64_t refused = 0;  // of those beyond
  std::uint64_t passed = 0;   // likewise, all the same
  std::uint64_t gone = 0;     // members
  std::map<std::string, std::uint64_t> losses;    // members
  std::map<std::string, std::uint64_t> refusals;  // runs, by what they said

  void add(const sim::Outcome& outcome) {
    if (outcome.is_beyond) ++beyond;
    else ++(outcome.losses.empty() ? unspoilt : within);
    if (outcome.is_beyond && outcome.verdict.kind == sim::VerdictKind::pass) ++passed;
    gone += outcome.gone;
    for (const auto& loss : outcome.losses) losses[loss.first] += loss.second;
    if (outcome.verdict.kind != sim::VerdictKind::refused) return;
    ++refused;
    ++refusals[sim::shape_of(outcome.verdict)];
  }

  std::string to_text() const {
    std::string out = "runs by disk corruption: none " + std::to_string(unspoilt) + ", within the fault budget " + std::to_string(within) +
                      ", beyond it " + std::to_string(beyond) + " (" + std::to_string(refused) + " refused to start, " + std::to_string(passed) + " passed)\n";
    out += "members with a corrupted disk: lost " + std::to_string(gone);
    for (const auto& loss : losses) out += ", " + loss.first + " " + std::to_string(loss.second);
    for (const auto& refusal : refusals) out += "\nrefused to start in " + std::to_string(refusal.second) + " runs: " + refusal.first;
    return out + "\n";
  }
};

class Totals final : public ReportListener {
 public:
  Totals(const Program& program, const Arguments& arguments, const sim::Scenario& scenario, const sim::Sweep& sweep)
      : program_(program), arguments_(arguments), scenario_(scenario), sweep_(sweep) {}

  Next on_report(const RunReport& report) override {
    const sim::Outcome& outcome = report.outcome;
    ++runs_;
    if (sweep_.is_aimed(report.seed)) ++aimed_;
    ++verdicts_[std::string(sim::to_text(outcome.verdict.kind))];
    simulated_ += outcome.simulated;
    turns_ += outcome.turns;
    cpu_seconds_ += report.cpu_seconds;
    crashes_.total += outcome.crashes.total;
    crashes_.with_sync_in_flight += outcome.crashes.with_sync_in_flight;
    crashes_.in_store_job += outcome.crashes.in_store_job;
    crashes_.in_recovery += outcome.crashes.in_recovery;
    commits_proven_ += outcome.commits_proven;
    budget_.add(outcome);
    for (const auto& one : outcome.reached_after) slowest_[one.first] = std::max(slowest_[one.first], one.second);
    for (const auto& count : outcome.counts) counts_[count.first] += count.second;
    marks_.add(scenario_.draw_plan(report.seed), outcome.marks);
    if (const auto acknowledged = outcome.counts.find("acknowledged"); acknowledged != outcome.counts.end()) {
      acknowledged_min_ = std::min(acknowledged_min_, acknowledged->second);
    }
    for (std::size_t kind = 0; kind < io::sim::kFaultKindCount; ++kind) {
      const auto fault = static_cast<io::sim::FaultKind>(kind);
      faults_.count(fault, outcome.faults[fault]);
    }
    digests_[report.seed] = base::to_text(outcome.digest);
    bool has_failed = outcome.verdict.is_failure();
    if (!report.second_digest.empty() && report.second_digest != base::to_text(outcome.digest)) {
      progress_.clear();
      ++nondeterministic_;
      has_failed = true;
      std::fprintf(stderr, "seed %llu is not deterministic: its two runs have the digests %s and %s\n", static_cast<unsigned long long>(report.seed),
                   base::to_text(outcome.digest).c_str(), report.second_digest.c_str());
    }
    if (outcome.verdict.is_failure()) on_failure(report);
    if (arguments_.all_traces && !outcome.verdict.is_failure()) {
      passed_traces_.push_back(
          {{"seed", report.seed}, {"digest", digests_[report.seed]}, {"trace", save_trace(report)}, {"cpu_seconds", report.cpu_seconds}});
    }
    show_progress();
    if ((has_failed && arguments_.stop_at_failure) || has_seen_enough(outcome.verdict)) return Next::stop;
    return arguments_.cpu_seconds_max > 0 && cpu_seconds_ >= arguments_.cpu_seconds_max ? Next::finish : Next::go_on;
  }

  int finish() {
    progress_.clear();
    if (arguments_.json) std::printf("%s\n", summary().dump(1).c_str());
    else print();
    if (!arguments_.digests.empty()) {
      std::string lines;
      for (const auto& digest : digests_) lines += std::to_string(digest.first) + " " + digest.second + "\n";
      if (const base::Status written = io::real::write_file(arguments_.digests, lines); !written) return refuse(program_, written.error());
    }
    if (runs_ == 0) std::fprintf(stderr, "%s: no run was completed, so nothing was tested; raise --time-limit\n", program_.name.c_str());
    return runs_ > 0 && failures_.empty() && nondeterministic_ == 0 ? 0 : 1;
  }

 private:
  struct Failure {
    std::uint64_t seed = 0;
    sim::Verdict verdict;
    std::string trace;
    // Of the batch until this was found:
    double cpu_seconds = 0;
    double simulated_seconds = 0;
    std::uint64_t runs = 0;
  };

  bool has_seen_enough(const sim::Verdict& verdict) const {
    if (arguments_.until_oracle.empty() || failures_.empty()) return false;
    const bool is_awaited = verdict.is_failure() && verdict.oracle == arguments_.until_oracle;
    return is_awaited || cpu_seconds_ >= failures_.front().cpu_seconds + kLooksOnForCpuSeconds;
  }

  // The plans of a sweep depend on the seed at which it began.
  std::string name_of(std::uint64_t seed) const {
    const std::string kind = arguments_.sweep ? "sweep-" + std::to_string(arguments_.seeds.first) + "-" : arguments_.focused ? "focused-" : "";
    return kind + std::to_string(seed);
  }
  std::string command_for(std::uint64_t seed) const {
    const std::string sweep = " --guided --seeds " + std::to_string(arguments_.seeds.first) + "..";
    const std::string seeds = arguments_.sweep ? sweep : arguments_.focused ? " --focused --seed " : " --seed ";
    return "sim --scenario " + arguments_.scenario + seeds + std::to_string(seed);
  }

  // Returns the file's path, or an empty string after printing an error.
  std::string save_trace(const RunReport& report) const {
    std::error_code ignored;  // write_file() reports a directory that cannot be made
    std::filesystem::create_directories(arguments_.traces, ignored);
    std::string path = arguments_.traces + "/" + arguments_.scenario + "-" + name_of(report.seed) + ".trace.json";
    const sim::Trace trace{scenario_.draw_plan(report.seed), report.outcome.verdict, report.outcome.digest, trace_build(program_)};
    const base::Status written = io::real::write_file(path, sim::encode(trace));
    if (written) return path;
    std::fprintf(stderr, "%s: %s\n", program_.name.c_str(), written.error().detail.c_str());
    return {};
  }

  void print_failure(const Failure& failure) const {
    const char* const program = program_.name.c_str();
    const char* const trace = failure.trace.c_str();
    std::fprintf(stderr, "seed %llu failed (%s, %s): %s\n", static_cast<unsigned long long>(failure.seed),
                 std::string(sim::to_text(failure.verdict.kind)).c_str(), failure.verdict.oracle.c_str(), failure.verdict.message.c_str());
    if (failure.trace.empty()) {
      std::fprintf(stderr, "  rerun: %s %s\n", program, command_for(failure.seed).c_str());
      return;
    }
    std::fprintf(stderr, "  replay: %s replay %s\n", program, trace);
    std::fprintf(stderr, "  shrink: %s shrink %s -o small.trace.json\n", program, trace);
    std::fprintf(stderr, "  report: %s report %s -o report.html\n", program, trace);
  }

  void on_failure(const RunReport& report) {
    progress_.clear();
    Failure failure{report.seed, report.outcome.verdict, {}, cpu_seconds_, simulated_seconds(), runs_};
    // A thousand failures of one bug need no thousand files.
    if (failures_.size() < 20) {
      failure.trace = save_trace(report);
      print_failure(failure);
    }
    failures_.push_back(std::move(failure));
  }

  double wall_seconds() const { return std::chrono::duration<double>(Clock::now() - begin_).count(); }
  double simulated_seconds() const { return static_cast<double>(simulated_.count()) / 1e9; }

  // A log has a line now and then instead.
  void show_progress() {
    const std::uint64_t all = arguments_.whole_sweep ? runs_ + sweep_.remaining() : arguments_.seeds.last - arguments_.seeds.first + 1;
    if (progress_.is_shown()) return progress_.show(runs_, all, std::to_string(failures_.size()) + " failed");
    if (arguments_.json || all < 10 || Clock::now() - shown_ < std::chrono::seconds(5)) return;
    shown_ = Clock::now();
    std::fprintf(stderr, "%llu of %llu seeds, %zu failed, %.0f simulated seconds per wall second\n",
                 static_cast<unsigned long long>(runs_), static_cast<unsigned long long>(all), failures_.size(),
                 simulated_seconds() / wall_seconds());
  }

  Json summary() const {
    Json json;
    json["scenario"] = arguments_.scenario;
    json["first_seed"] = arguments_.seeds.first;
    json["last_seed"] = arguments_.seeds.last;
    json["runs"] = runs_;
    if (arguments_.sweep) json["varied"] = aimed_;
    if (arguments_.sweep) json["events"] = sweep_.event_count();
    if (arguments_.all_traces) json["passed"] = passed_traces_;
    json["without"] = Json::array();
    for (const io::sim::FaultKind kind : arguments_.without) json["without"].push_back(io::sim::to_text(kind));
    json["verdicts"] = verdicts_;
    json["nondeterministic"] = nondeterministic_;
    json["simulated_seconds"] = simulated_seconds();
    json["wall_seconds"] = wall_seconds();
    json["cpu_seconds"] = cpu_seconds_;
    json["turns"] = turns_;
    json["acknowledged_min"] = runs_ == 0 ? 0 : acknowledged_min_;
    json["counts"] = counts_;
    json["crashes"] = {{"total", crashes_.total},
                       {"with_sync_in_flight", crashes_.with_sync_in_flight},
                       {"in_store_job", crashes_.in_store_job},
                       {"in_recovery", crashes_.in_recovery}};
    json["commits_proven"] = commits_proven_;
    json["slowest_seconds"] = Json::object();
    for (const auto& one : slowest_) json["slowest_seconds"][one.first] = static_cast<double>(one.second.count()) / 1e9;
    json["budget"] = {{"within_unspoilt", budget_.unspoilt},
                      {"within_spoilt", budget_.within},
                      {"beyond", budget_.beyond},
                      {"beyond_refused", budget_.refused},
                      {"beyond_passed", budget_.passed},
                      {"members_gone", budget_.gone},
                      {"losses", budget_.losses},
                      {"refusals", budget_.refusals}};
    json["faults"] = Json::object();
    for (std::size_t kind = 0; kind < io::sim::kFaultKindCount; ++kind) {
      const auto fault = static_cast<io::sim::FaultKind>(kind);
      json["faults"][std::string(io::sim::to_text(fault))] = faults_[fault];
    }
    json["marks"] = Json::object();
    for (const base::Mark mark : marks_.wanted()) {
      json["marks"][std::string(base::to_text(mark))] = {{"runs", marks_.runs(mark)}, {"times", marks_.times(mark)}};
    }
    json["failures"] = Json::array();
    for (const Failure& failure : failures_) {
      json["failures"].push_back({{"seed", failure.seed},
                                  {"verdict", sim::to_text(failure.verdict.kind)},
                                  {"oracle", failure.verdict.oracle},
                                  {"message", failure.verdict.message},
                                  {"trace", failure.trace},
                                  {"cpu_seconds_until", failure.cpu_seconds},
                                  {"simulated_seconds_until", failure.simulated_seconds},
                                  {"runs_until", failure.runs}});
    }
    return json;
  }

  std::string details() const {
    using std::to_string;
    const auto add = [](std::string& list, std::string_view name, const std::string& value) {
      list.append(list.ends_with(':') ? " " : ", ").append(name).append("=").append(value);
    };
    std::string out = "operations:";
    std::string probes = "\nprobes of the workload:";
    for (const auto& [name, count] : counts_) {
      if (name.starts_with(sim::kWarningPrefix)) continue;
      const bool is_probe = name.starts_with(sim::kProbePrefix);
      add(is_probe ? probes : out, is_probe ? '"' + name.substr(sim::kProbePrefix.size()) + '"' : name, to_string(count));
    }
    if (!probes.ends_with(':')) out += probes;
    if (acknowledged_min_ != UINT64_MAX) out += "\nfewest acknowledged operations in one run: " + to_string(acknowledged_min_);
    out += "\ncrashes: " + to_string(crashes_.total) + " (" + to_string(crashes_.with_sync_in_flight) + " with a sync in flight, " +
           to_string(crashes_.in_store_job) + " in a store job, " + to_string(crashes_.in_recovery) + " in recovery)\n";
    out += "WAL writes verified as durable: " + to_string(commits_proven_) + "\n" + budget_.to_text();
    out += "longest time to recover after the last fault:";
    for (const auto& one : slowest_) {
      const auto tenths = (one.second.count() + 50'000'000) / 100'000'000;
      add(out, one.first, to_string(tenths / 10) + "." + to_string(tenths % 10) + "s");
    }
    out += "\nfaults that took effect:";
    for (std::size_t kind = 0; kind < io::sim::kFaultKindCount; ++kind) {
      const auto fault = static_cast<io::sim::FaultKind>(kind);
      add(out, io::sim::to_text(fault), to_string(faults_[fault]));
    }
    return out + "\n" + marks_.to_text();
  }

  std::string workload_probes() const {
    std::size_t all = 0;
    std::size_t reached = 0;
    std::string missed;
    for (const auto& [name, count] : counts_) {
      if (name.starts_with(sim::kWarningPrefix)) missed += name + " (in " + std::to_string(count) + " of the runs)\n";
      if (!name.starts_with(sim::kProbePrefix)) continue;
      ++all;
      if (count > 0) ++reached;
      else missed += "  no run reached \"" + name.substr(sim::kProbePrefix.size()) + "\"\n";
    }
    return all == 0 ? "" : "probes of the workload reached: " + std::to_string(reached) + " of " + std::to_string(all) + "\n" + missed;
  }

  void print() const {
    const auto wide = [](std::uint64_t value) { return static_cast<unsigned long long>(value); };
    std::string line = std::to_string(runs_) + (runs_ == 1 ? " run of " : " runs of ") + arguments_.scenario + ":";
    for (const auto& verdict : verdicts_) line += (line.ends_with(':') ? " " : ", ") + std::to_string(verdict.second) + " " + verdict.first;
    if (arguments_.sweep) line += "; " + std::to_string(aimed_) + " aimed at " + std::to_string(sweep_.event_count()) + " kinds of events";
    if (arguments_.twice) line += "; each ran twice, " + std::to_string(nondeterministic_) + " with different digests";
    std::printf("%s%.0f simulated seconds in %.1f s (%.1f CPU seconds)\n", wrapped(line, 2).c_str(), simulated_seconds(), wall_seconds(), cpu_seconds_);
    if (arguments_.verbose) {
      std::printf("per CPU second: %.0f simulated seconds, %.0f turns\n%s", simulated_seconds() / cpu_seconds_,
                  static_cast<double>(turns_) / cpu_seconds_, wrapped(details(), 2).c_str());
    } else {
      std::uint64_t faults = 0;
      for (std::size_t kind = 0; kind < io::sim::kFaultKindCount; ++kind) faults += faults_[static_cast<io::sim::FaultKind>(kind)];
      const std::size_t probes = marks_.wanted().size();
      std::printf("faults: %llu, crashes: %llu, %s probes reached: %zu of %zu (--verbose prints the details)\n", wide(faults),
                  wide(crashes_.total), program_.runs_etcd ? "coverage" : "Lockstep's internal", probes - marks_.never().size(), probes);
      if (budget_.beyond > 0) {
        std::printf("%llu of the runs lost more data than the cluster tolerates; in %llu of those a member refused to start, as it may\n",
                    wide(budget_.beyond), wide(budget_.refused));
      }
    }
    if (failures_.empty()) std::fputs(workload_probes().c_str(), stdout);
    // One line for each mistake, as far as one can tell.
    std::map<std::string, std::vector<const Failure*>> kinds;
    for (const Failure& failure : failures_) {
      kinds[std::string(sim::to_text(failure.verdict.kind)) + ", " + failure.verdict.oracle + ": " + sim::shape_of(failure.verdict)].push_back(&failure);
    }
    for (const auto& kind : kinds) {
      const Failure& first = **std::min_element(kind.second.begin(), kind.second.end(), [](const Failure* a, const Failure* b) { return a->seed < b->seed; });
      std::printf("%zu failed (%s), first with seed %llu\n", kind.second.size(), kind.first.c_str(), static_cast<unsigned long long>(first.seed));
    }
  }

  const Program& program_;
  const Arguments& arguments_;
  const sim::Scenario& scenario_;
  const sim::Sweep& sweep_;
  const Clock::time_point begin_ = Clock::now();
  ProgressLine progress_{"running", "seeds", !arguments_.json};
  Clock::time_point shown_ = Clock::now();
  std::uint64_t runs_ = 0;
  std::uint64_t aimed_ = 0;  // of them
  std::map<std::string, std::uint64_t> verdicts_;
  std::uint64_t nondeterministic_ = 0;
  base::Duration simulated_{};
  std::uint64_t turns_ = 0;
  double cpu_seconds_ = 0;
  sim::CrashCounts crashes_;
  std::uint64_t commits_proven_ = 0;
  BudgetTotals budget_;
  std::map<std::string, base::Duration> slowest_;  // of the bounds, over all runs
  std::uint64_t acknowledged_min_ = UINT64_MAX;
  std::map<std::string, std::uint64_t> counts_;
  io::sim::FaultCounters faults_;
  MarkTotals marks_{program_.runs_etcd};
  std::map<std::uint64_t, std::string> digests_;
  std::vector<Failure> failures_;
  Json passed_traces_ = Json::array();
};

}  // namespace

int run_sim(const Program& program, const Arguments& arguments) {
  const sim::Without scenario(scenario_named(program, arguments.scenario), arguments.without);
  warm_up(scenario, arguments.hang_seconds);
  sim::Sweep sweep(scenario, arguments.without);
  const sim::FocusedScenario focused(scenario);
  const sim::Scenario* plans = &scenario;
  if (arguments.focused) plans = &focused;
  if (arguments.sweep) plans = &sweep;
  Totals totals(program, arguments, *plans, sweep);
  const std::uint64_t last = arguments.whole_sweep ? UINT64_MAX : arguments.seeds.last;
  const BatchOptions options{arguments.seeds.first, last, arguments.jobs, arguments.twice, arguments.seconds_max, arguments.hang_seconds};
  if (arguments.sweep) run_sweep_batch(sweep, options, arguments.whole_sweep, totals);
  else run_batch(*plans, options, totals);
  return totals.finish();
}

}  // namespace runs
