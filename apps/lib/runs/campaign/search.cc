#include "apps/lib/runs/campaign/search.h"

#include <algorithm>
#include <string_view>

#include "core/base/assert.h"
#include "core/base/hash.h"
#include "sim/plan/focused_scenario.h"

namespace runs::campaign::inline lockstep_internal {

namespace {

constexpr std::uint64_t kBlockSeeds = sim::Sweep::kRoundSeeds;
// Small enough that every seed is exact in JavaScript and in jq.
constexpr std::uint64_t kFirstSeedLimit = std::uint64_t{1} << 44U;
// A search begins with short batches, so that a short campaign reaches every scenario.
constexpr std::uint64_t kFirstBatchSeeds = 2;
constexpr double kAssumedRunSeconds = 0.3;
// Every so many batches run twice, and compare their digests.
constexpr std::uint64_t kTwiceEvery = 32;
constexpr unsigned kDefaultScenarioWeight = 4;

std::string_view strategy_name(Search::Strategy strategy) {
  switch (strategy) {
    case Search::Strategy::seeds: return "seeds";
    case Search::Strategy::focused: return "focused";
    case Search::Strategy::sweep: return "sweep";
  }
  ASSERT(false && "unknown strategy");
  return {};
}

std::string search_name(std::string_view scenario, std::string_view strategy) {
  return std::string(scenario) + "/" + std::string(strategy);
}

}  // namespace

Search::Search(const sim::Scenario& scenario, Strategy strategy, double weight, Results& results)
    : scenario_(scenario),
      weight_(weight),
      results_(results),
      totals_(results.searches[search_name(scenario.name(), strategy_name(strategy))]) {
  ASSERT(weight > 0);
  totals_.scenario = scenario.name();
  totals_.strategy = strategy_name(strategy);
  if (strategy == Strategy::focused) own_plans_ = std::make_unique<sim::FocusedScenario>(scenario);
  if (strategy == Strategy::sweep) {
    auto sweep = std::make_unique<sim::Sweep>(scenario, results.shard, results.shards, totals_.tries);
    sweep_ = sweep.get();
    own_plans_ = std::move(sweep);
  }
}

std::uint64_t Search::batch_size() const {
  return sweep_ != nullptr ? kBlockSeeds : std::min(kFirstBatchSeeds + totals_.batches, kBlockSeeds);
}

// The rank includes the next batch. A sweep, whose first round only learns, therefore begins only when a campaign has run for a while.
double Search::rank() const {
  const double run_seconds = totals_.runs == 0 ? kAssumedRunSeconds : totals_.cpu_seconds / static_cast<double>(totals_.runs);
  return (totals_.cpu_seconds + static_cast<double>((running_ + 1) * batch_size()) * run_seconds) / weight_;
}

RunPool::Batch Search::next_batch(std::uint64_t runs_max) {
  ASSERT(can_start());
  ASSERT(runs_max > 0);
  const std::uint64_t origin = base::hash64(search_name(totals_.scenario, totals_.strategy), results_.seed) % kFirstSeedLimit;
  const std::uint64_t count = std::min(batch_size(), runs_max);
  RunPool::Batch batch;
  batch.plans = &plans();
  batch.first = origin + (totals_.batches * results_.shards + results_.shard) * kBlockSeeds;
  batch.last = batch.first + count - 1;
  batch.twice = totals_.batches % kTwiceEvery == 1;
  if (sweep_ != nullptr) sweep_->begin_round(batch.first, count);
  ++totals_.batches;
  ++running_;
  return batch;
}

void Search::on_report(const RunReport& report) {
  ++totals_.runs;
  if (report.outcome.verdict.is_failure()) ++totals_.failures;
  totals_.cpu_seconds += report.cpu_seconds * (report.second_digest.empty() ? 1 : 2);
  totals_.simulated_seconds += static_cast<double>(report.outcome.simulated.count()) / 1e9;
  if (sweep_ != nullptr) sweep_->on_outcome(report.seed, report.outcome);
}

void Search::on_batch_end() {
  ASSERT(running_ > 0);
  --running_;
  if (sweep_ == nullptr) return;
  totals_.tries = sweep_->tries();
  totals_.pairs_tried = std::max(totals_.pairs_tried, sweep_->tried());  // a continued sweep has to learn its events again
  totals_.pairs_left = sweep_->remaining();
}

// The shares follow docs/internals/scoreboard.md: ordinary seeds find most of the hard bugs.
std::vector<std::unique_ptr<Search>> searches_of(const Program& program, const std::vector<const sim::Scenario*>& scenarios,
                                                 Results& results) {
  std::vector<std::unique_ptr<Search>> searches;
  const auto weight_of = [&program](const sim::Scenario* scenario) -> double {
    const auto listed = program.weights.find(std::string(scenario->name()));
    return listed == program.weights.end() ? kDefaultScenarioWeight : listed->second;
  };
  // The scenario `life` gets as much time as all others together.
  double other_weights = 0;
  for (const sim::Scenario* const scenario : scenarios) other_weights += scenario->name() == sim::kLifeScenario ? 0 : weight_of(scenario);

  for (const sim::Scenario* const scenario : scenarios) {
    const double weight = scenario->name() == sim::kLifeScenario && other_weights > 0 ? other_weights : weight_of(scenario);
    const bool has_focused_runs = scenario->draw_focused_plan(1).is_focused;
    searches.push_back(std::make_unique<Search>(*scenario, Search::Strategy::seeds, weight * (has_focused_runs ? 0.55 : 0.8), results));
    if (has_focused_runs) searches.push_back(std::make_unique<Search>(*scenario, Search::Strategy::focused, weight * 0.25, results));
    searches.push_back(std::make_unique<Search>(*scenario, Search::Strategy::sweep, weight * 0.2, results));
  }
  return searches;
}

}  // namespace runs::campaign
