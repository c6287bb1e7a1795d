// apps/lib/runs/campaign/search.h: one strategy in one scenario, which hands out batches of seeds.
//
// The seeds of a search start at a hash of the campaign's seed and the search's name. They are cut into blocks, and shard i of n takes
// every n-th block. So shards never repeat each other, although they have no contact.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "apps/lib/runs/campaign/results.h"
#include "apps/lib/runs/run_pool.h"
#include "apps/runs/program.h"
#include "sim/plan/sweep.h"

namespace runs::campaign::inline lockstep_internal {

class Search {
 public:
  enum class Strategy : std::uint8_t { seeds, focused, sweep };

  // Continues with its totals in `results`, and keeps them current. `scenario` and `results` outlive it.
  Search(const sim::Scenario& scenario, Strategy strategy, double weight, Results& results);

  // The search with the lowest rank is furthest behind its share of the CPU time.
  double rank() const;
  // A sweep learns from each round before it plans the next.
  bool can_start() const { return sweep_ == nullptr || running_ == 0; }
  // Returns a batch of at most `runs_max` seeds, without callbacks. Call on_report() for each of them, and then on_batch_end().
  RunPool::Batch next_batch(std::uint64_t runs_max);
  void on_report(const RunReport& report);
  void on_batch_end();

  // The plan of a seed whose batch has not ended.
  sim::Plan plan_of(std::uint64_t seed) const { return plans().draw_plan(seed); }
  const SearchTotals& totals() const { return totals_; }

 private:
  const sim::Scenario& plans() const { return own_plans_ != nullptr ? *own_plans_ : scenario_; }
  std::uint64_t batch_size() const;

  const sim::Scenario& scenario_;
  const double weight_;
  const Results& results_;
  SearchTotals& totals_;
  std::unique_ptr<sim::Scenario> own_plans_;  // null for ordinary seeds
  sim::Sweep* sweep_ = nullptr;               // own_plans_, if that is a sweep
  std::uint64_t running_ = 0;                 // batches
};

// All strategies of the scenarios, which must be those of `program`.
std::vector<std::unique_ptr<Search>> searches_of(const Program& program, const std::vector<const sim::Scenario*>& scenarios,
                                                 Results& results);

}  // namespace runs::campaign
