#include "apps/lib/runs/campaign/shard.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <deque>
#include <memory>
#include <string>
#include <utility>

#include "apps/lib/runs/campaign/blind_spots.h"
#include "apps/lib/runs/campaign/cause.h"
#include "apps/lib/runs/campaign/directory.h"
#include "apps/lib/runs/campaign/earlier.h"
#include "apps/lib/runs/campaign/examination.h"
#include "apps/lib/runs/campaign/probes.h"
#include "apps/lib/runs/campaign/search.h"
#include "apps/lib/runs/campaign/summary.h"
#include "apps/lib/runs/progress_line.h"
#include "apps/lib/runs/run_pool.h"
#include "core/base/format.h"

namespace runs::campaign::inline lockstep_internal {

namespace {

constexpr std::chrono::seconds kSaveInterval(2);
constexpr std::chrono::seconds kLogInterval(30);
constexpr std::uint64_t kShrinkRunsMax = 2000;

// The run's verdict, unless its second run was a different one.
sim::Verdict verdict_of_both_runs(const RunReport& report) {
  if (report.second_digest.empty() || report.second_digest == base::to_text(report.outcome.digest)) return report.outcome.verdict;
  return {sim::VerdictKind::safety, std::string(kDigestOracle),
          "two runs of one seed have different digests, so the code under test is not deterministic"};
}

class Shard {
 public:
  Shard(const Program& program, const ShardOptions& options, Results& results)
      : program_(program),
        options_(options),
        results_(results),
        directory_(shard_directory(options.root, results)),
        searches_(searches_of(program, options.scenarios, results)),
        earlier_wall_seconds_(results.wall_seconds),
        started_runs_(results.runs()) {}

  base::Status run() {
    results_.is_complete = false;
    list_probes(program_, options_.scenarios, results_.probes);
    save();
    if (!status_) return status_;
    warm_up(*options_.scenarios.front(), options_.hang_seconds);
    if (!results_.has_replayed) find_earlier_traces();
    for (const auto& [id, finding] : results_.findings) {
      if (!finding.is_examined) unexamined_.push_back(id);
    }
    while (status_) {
      while (pool_.size() < options_.jobs && start_next()) {
      }
      if (pool_.size() == 0) break;
      pool_.wait();
      after_wait();
    }
    results_.is_complete = status_.has_value();
    save();
    return status_;
  }

 private:
  using Clock = std::chrono::steady_clock;

  // Returns false if there is nothing to start.
  bool start_next() {
    if (next_earlier_ < earlier_.size()) {
      start_replay(*earlier_[next_earlier_++]);
      return true;
    }
    if (!unexamined_.empty()) {
      start_examination();
      return true;
    }
    const std::uint64_t runs_max = options_.budget.runs;
    if (is_out_of_time() || (runs_max > 0 && started_runs_ >= runs_max)) return false;
    Search* next = nullptr;
    for (const std::unique_ptr<Search>& search : searches_) {
      if (search->can_start() && (next == nullptr || search->rank() < next->rank())) next = search.get();
    }
    if (next != nullptr) start_batch(*next, runs_max > 0 ? runs_max - started_runs_ : UINT64_MAX);
    return next != nullptr;
  }

  // The share of the budget that is used, by the limit that is nearest.
  double used_share() const {
    const Budget& budget = options_.budget;
    const auto share = [](double used, double limit) { return limit > 0 ? used / limit : 0; };
    return std::max({share(results_.wall_seconds, budget.wall_seconds), share(results_.search_cpu_seconds(), budget.cpu_seconds),
                     share(static_cast<double>(results_.runs()), static_cast<double>(budget.runs))});
  }

  // However long replays and examinations take, the search gets one batch.
  bool is_out_of_time() const { return started_runs_ > 0 && used_share() >= 1; }

  void after_wait() {
    const Clock::time_point now = Clock::now();
    results_.wall_seconds = earlier_wall_seconds_ + std::chrono::duration<double>(now - began_at_).count();
    results_.has_replayed = results_.has_replayed || results_.replays.size() >= earlier_.size();
    if (is_out_of_time()) pool_.finish_batches();
    if (now - saved_at_ >= kSaveInterval) save();

    const std::string line = std::to_string(static_cast<int>(100 * std::min(used_share(), 1.0))) + " % of the budget, " +
                             count_text(results_.findings.size(), "finding");
    progress_.show(results_.runs(), 0, line);
    if (progress_.is_shown() || now - logged_at_ < kLogInterval) return;
    logged_at_ = now;
    base::println(stderr, "{}, {}", count_text(results_.runs(), "run"), line);
  }

  void write(const std::filesystem::path& file, const std::string& bytes) {
    if (status_) status_ = replace_file(file, bytes);
  }

  void save() {
    saved_at_ = Clock::now();
    write(directory_ / kResultsFile, encode(results_));
  }

  // --- earlier campaigns ---

  void find_earlier_traces() {
    std::vector<std::filesystem::path> paths = options_.earlier;
    paths.push_back(options_.root);
    earlier_ = earlier_traces(program_, paths, campaign_directory(options_.root, results_.seed));
    results_.replays.clear();
  }

  void start_replay(const EarlierTrace& earlier) {
    if (!earlier.can_run()) {
      results_.replays[earlier.file()] = kCannotRun;
      return;
    }
    RunPool::Batch batch{&earlier};
    batch.twice = earlier.trace().verdict.oracle == kDigestOracle;
    batch.on_report = [this, &earlier](RunReport report) {
      report.outcome.verdict = verdict_of_both_runs(report);
      results_.examining_cpu_seconds += report.cpu_seconds;
      const bool fails = report.outcome.verdict.is_failure() && !report.is_plan_invalid;
      results_.replays[earlier.file()] = fails ? kStillFails : report.is_plan_invalid ? kCannotRun : kPassesNow;
      if (fails) on_failure(earlier.trace().plan, report.outcome, earlier.trace().plan.scenario, kEarlier);
    };
    pool_.start(std::move(batch));
  }

  // --- the search ---

  void start_batch(Search& search, std::uint64_t runs_max) {
    RunPool::Batch batch = search.next_batch(runs_max);
    started_runs_ += batch.last - batch.first + 1;
    batch.on_report = [this, &search](RunReport report) {
      report.outcome.verdict = verdict_of_both_runs(report);
      search.on_report(report);
      count_probes(report.outcome, results_.probes);
      count_blind_spots(report.outcome, results_);
      if (report.outcome.verdict.is_failure())
        on_failure(search.plan_of(report.seed), report.outcome, search.totals().scenario, search.totals().strategy);
    };
    batch.on_end = [&search] { search.on_batch_end(); };
    pool_.start(std::move(batch));
  }

  // --- findings ---

  // `scenario` differs from the plan's if it draws its plans from other scenarios.
  void on_failure(const sim::Plan& plan, const sim::Outcome& outcome, const std::string& scenario, std::string_view strategy) {
    const sim::Verdict& verdict = outcome.verdict;
    const Cause cause = cause_of(verdict, results_.findings);
    if (const auto known = results_.findings.find(cause.id); known != results_.findings.end()) {
      ++known->second.failures[scenario];
      return;
    }
    const std::filesystem::path trace = finding_file(directory_, cause.id, kTraceSuffix);
    write(trace, sim::encode({plan, verdict, outcome.digest, trace_build(program_)}));
    const Finding& finding = results_.findings[cause.id] = {.cause = cause.text,
                                                            .verdict = std::string(sim::to_text(verdict.kind)),
                                                            .oracle = verdict.oracle,
                                                            .message = verdict.message,
                                                            .scenario = scenario,
                                                            .strategy = std::string(strategy),
                                                            .seed = plan.seed,
                                                            .failures = {{scenario, 1}}};
    save();
    unexamined_.push_back(cause.id);
    progress_.clear();
    base::println(stderr, "{} failed ({}, {}): {}\n  trace: {}", origin_text(finding), finding.verdict, finding.oracle, finding.message,
                  trace.string());
  }

  void start_examination() {
    const std::string id = unexamined_.front();
    unexamined_.pop_front();
    const ShrinkLimits limits{kShrinkRunsMax, options_.shrink_cpu_seconds, options_.hang_seconds};
    pool_.start_task([&] { examine(program_, directory_, id, limits); },
                     [this, id](double cpu_seconds) {
                       results_.examining_cpu_seconds += cpu_seconds;
                       results_.findings.at(id).is_examined = true;
                     });
  }

  const Program& program_;
  const ShardOptions& options_;
  Results& results_;
  const std::filesystem::path directory_;
  const std::vector<std::unique_ptr<Search>> searches_;
  std::vector<std::unique_ptr<EarlierTrace>> earlier_;
  std::size_t next_earlier_ = 0;
  std::deque<std::string> unexamined_;  // IDs of findings whose examination has not started
  base::Status status_;                 // the first file that could not be written ends the shard

  const double earlier_wall_seconds_;
  std::uint64_t started_runs_;
  const Clock::time_point began_at_ = Clock::now();
  Clock::time_point saved_at_ = began_at_;
  Clock::time_point logged_at_ = began_at_;
  ProgressLine progress_{"campaign", "runs", true};
  // A frequent assertion would fill the terminal; its text is in the finding.
  RunPool pool_{options_.hang_seconds, Stderr::hidden};
};

}  // namespace

base::Status run_shard(const Program& program, const ShardOptions& options, Results& results) {
  return Shard(program, options, results).run();
}

}  // namespace runs::campaign
