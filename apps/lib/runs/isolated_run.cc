#include "apps/lib/runs/isolated_run.h"

#include <sys/resource.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <optional>

#include "apps/lib/runs/run_pool.h"
#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/base/number.h"

extern "C" void lockstep_preload_begin() __attribute__((weak));  // null without the library
extern "C" void lockstep_preload_end() __attribute__((weak));

namespace runs::inline lockstep_internal {

namespace {

using Json = nlohmann::ordered_json;

constexpr int kInvalidPlanCode = 2;

double cpu_seconds_of(int whose) {
  rusage usage{};
  getrusage(whose, &usage);
  const auto seconds = [](const timeval& time) { return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6; };
  return seconds(usage.ru_utime) + seconds(usage.ru_stime);
}

base::Hash128 parse_hash(const std::string& text) {
  return {base::parse_number<std::uint64_t>(text.substr(0, 16), 16).value_or(0), base::parse_number<std::uint64_t>(text.substr(16), 16).value_or(0)};
}

Json json_of_report(const RunReport& report) {
  const sim::Outcome& outcome = report.outcome;
  Json json;
  json["seed"] = report.seed;
  json["verdict"] = sim::to_text(outcome.verdict.kind);
  json["oracle"] = outcome.verdict.oracle;
  json["message"] = outcome.verdict.message;
  json["digest"] = base::to_text(outcome.digest);
  if (!report.second_digest.empty()) json["second_digest"] = report.second_digest;
  if (!report.hits.empty()) json["hits"] = report.hits;
  json["turns"] = outcome.turns;
  json["simulated_seconds"] = static_cast<double>(outcome.simulated.count()) / 1e9;
  json["cpu_seconds"] = report.cpu_seconds;
  json["crashes"] = {{"total", outcome.crashes.total},
                     {"with_sync_in_flight", outcome.crashes.with_sync_in_flight},
                     {"in_store_job", outcome.crashes.in_store_job},
                     {"in_recovery", outcome.crashes.in_recovery}};
  json["is_beyond"] = outcome.is_beyond;
  json["losses"] = outcome.losses;
  json["gone"] = outcome.gone;
  json["reached_after_ns"] = Json::object();
  for (const auto& one : outcome.reached_after) json["reached_after_ns"][one.first] = one.second.count();
  json["commits_proven"] = outcome.commits_proven;
  json["counts"] = outcome.counts;
  json["faults"] = Json::object();
  for (std::size_t kind = 0; kind < io::sim::kFaultKindCount; ++kind) {
    const auto fault = static_cast<io::sim::FaultKind>(kind);
    json["faults"][std::string(io::sim::to_text(fault))] = outcome.faults[fault];
  }
  json["marks"] = Json::object();  // those that were reached
  for (std::size_t i = 0; i < base::kMarkCount; ++i) {
    const auto mark = static_cast<base::Mark>(i);
    if (outcome.marks[mark] > 0) json["marks"][std::string(base::to_text(mark))] = outcome.marks[mark];
  }
  json["exemptions"] = outcome.exemptions;
  return json;
}

std::string json_as_line(const Json& json) { return json.dump(-1, ' ', true, Json::error_handler_t::replace) + "\n"; }

}  // namespace

std::string to_json_line(const RunReport& report) { return json_as_line(json_of_report(report)); }

std::string to_worker_line(const RunReport& report) {
  Json json = json_of_report(report);
  json["events"] = report.outcome.events;
  json["features"] = report.outcome.features;
  return json_as_line(json);
}

RunReport from_json_line(const std::string& line) {
  const Json json = Json::parse(line);
  RunReport report;
  report.seed = json["seed"];
  sim::Outcome& outcome = report.outcome;
  const std::string verdict = json["verdict"];
  for (const sim::VerdictKind kind : {sim::VerdictKind::pass, sim::VerdictKind::safety, sim::VerdictKind::liveness,
                                      sim::VerdictKind::crash, sim::VerdictKind::refused}) {
    if (sim::to_text(kind) == verdict) outcome.verdict.kind = kind;
  }
  outcome.verdict.oracle = json["oracle"];
  outcome.verdict.message = json["message"];
  outcome.digest = parse_hash(json["digest"]);
  if (json.contains("second_digest")) report.second_digest = json["second_digest"];
  if (json.contains("hits")) report.hits = json["hits"].get<std::vector<std::uint64_t>>();
  outcome.turns = json["turns"];
  outcome.simulated = base::Duration(static_cast<std::int64_t>(json["simulated_seconds"].get<double>() * 1e9));
  report.cpu_seconds = json["cpu_seconds"];
  const Json& crashes = json["crashes"];
  outcome.crashes = {crashes["total"], crashes["with_sync_in_flight"], crashes["in_store_job"], crashes["in_recovery"]};
  outcome.is_beyond = json["is_beyond"];
  outcome.losses = json["losses"].get<std::map<std::string, std::uint64_t>>();
  outcome.gone = json["gone"];
  for (const auto& one : json["reached_after_ns"].items()) outcome.reached_after[one.key()] = base::Duration(one.value().get<std::int64_t>());
  outcome.commits_proven = json["commits_proven"];
  outcome.counts = json["counts"].get<std::map<std::string, std::uint64_t>>();
  for (std::size_t kind = 0; kind < io::sim::kFaultKindCount; ++kind) {
    const auto fault = static_cast<io::sim::FaultKind>(kind);
    outcome.faults.count(fault, json["faults"][std::string(io::sim::to_text(fault))]);
  }
  for (std::size_t i = 0; i < base::kMarkCount; ++i) {
    const auto mark = static_cast<base::Mark>(i);
    outcome.marks.add(mark, json["marks"].value(std::string(base::to_text(mark)), std::uint64_t{0}));
  }
  if (json.contains("events")) outcome.events = json["events"].get<sim::EventCounts>();
  if (json.contains("exemptions")) outcome.exemptions = json["exemptions"].get<std::vector<std::string>>();
  if (json.contains("features")) outcome.features = json["features"].get<std::map<std::string, bool>>();
  return report;
}

RunReport report_of_failed(const ChildProcess& child, std::uint64_t seed) {
  RunReport report;
  report.seed = seed;
  report.outcome.verdict = child.failure();
  report.cpu_seconds = child.cpu_seconds();
  report.is_plan_invalid = child.has_exited_with(kInvalidPlanCode);
  return report;
}

void warm_up(const sim::Scenario& scenario, double hang_seconds) {
  sim::Plan plan = scenario.draw_plan(0);
  plan.faults_until = std::chrono::milliseconds(200);
  plan.duration = std::chrono::milliseconds(300);
  plan.actions.clear();
  plan.rates.clear();
  const auto run = [&](std::uint64_t* turn_begun) {
    sim::RunOptions options;
    options.turn_begun = turn_begun;
    static_cast<void>(sim::run(scenario, plan, options));
    return 0;
  };
  ChildProcess trial([&](const ParentLink& parent) { return run(parent.turn_begun()); }, hang_seconds, Stderr::hidden);
  trial.wait_for_end();
  if (trial.result()) run(nullptr);
}

namespace {

sim::Outcome run_once(const sim::Scenario& scenario, const sim::Plan& plan, const sim::RunOptions& options, sim::Recording* recording) {
  if (lockstep_preload_begin != nullptr) lockstep_preload_begin();
  base::Result<sim::Outcome> outcome = sim::run(scenario, plan, options, recording);
  if (lockstep_preload_end != nullptr) lockstep_preload_end();
  if (!outcome) {
    std::fprintf(stderr, "the plan cannot be run: %s\n", outcome.error().detail.c_str());
    std::exit(kInvalidPlanCode);
  }
  return std::move(*outcome);
}

}  // namespace

RunReport run_here(const sim::Scenario& scenario, const sim::Plan& plan, bool twice, std::uint64_t* turn_begun) {
  sim::RunOptions options;
  options.turn_begun = turn_begun;
  RunReport report;
  report.seed = plan.seed;
  const double begin = cpu_seconds_of(RUSAGE_SELF);
  report.outcome = run_once(scenario, plan, options, nullptr);
  report.cpu_seconds = cpu_seconds_of(RUSAGE_SELF) - begin;
  if (twice) report.second_digest = base::to_text(run_once(scenario, plan, options, nullptr).digest);
  return report;
}

double cpu_seconds_spent() { return cpu_seconds_of(RUSAGE_SELF) + cpu_seconds_of(RUSAGE_CHILDREN); }

RunReport run_isolated(const sim::Scenario& scenario, const sim::Plan& plan, const IsolatedOptions& isolated) {
  const auto work = [&](const ParentLink& parent) {
    sim::RunOptions options;
    options.keep_hits = isolated.hits == Hits::kept;
    options.until = isolated.until;
    options.turn_begun = parent.turn_begun();
    sim::Recording recording;
    RunReport report;
    report.seed = plan.seed;
    report.outcome = run_once(scenario, plan, options, &recording);
    report.hits = std::move(recording.hits);
    parent.send(to_json_line(report));
    return 0;
  };
  ChildProcess child(work, isolated.hang_seconds, isolated.errors);
  child.wait_for_end();
  const std::optional<std::string> line = child.take_line();
  return line ? from_json_line(*line) : report_of_failed(child, plan.seed);
}

void run_batch(const sim::Scenario& scenario, const BatchOptions& options, ReportListener& listener) {
  const auto begin = std::chrono::steady_clock::now();
  Next next = Next::go_on;
  const auto on_report = [&](const RunReport& report) {
    if (report.is_plan_invalid) std::exit(kInvalidPlanCode);
    if (next != Next::stop) next = std::max(next, listener.on_report(report));
  };
  RunPool pool(options.hang_seconds, Stderr::forwarded);
  for (unsigned job = 0; job < options.jobs && job <= options.last_seed - options.first_seed; ++job) {
    pool.start({&scenario, options.first_seed + job, options.last_seed, options.jobs, options.twice, on_report});
  }
  while (pool.size() > 0 && next != Next::stop) {
    pool.wait();
    const std::chrono::duration<double> elapsed = std::chrono::steady_clock::now() - begin;
    if (next == Next::finish || (options.seconds_max > 0 && elapsed.count() > options.seconds_max)) pool.finish_batches();
  }
}

}  // namespace runs
