// sim/plan/sweep.h: aims each kind of fault at each protocol event, at each target.
//
// The sweep runs in rounds. A few runs of a round are focused plans, which show the events that occur. Each other run repeats a plan that had
// some event, and adds a fault at one occurrence of it. That may be a plan with one aimed fault already, since many events need a fault.
//
// The plans of a round depend only on the outcomes of earlier rounds, not on the order in which those arrived.
//
// A sweep can be divided among processes that have no contact. A hash assigns each pair of an event and a fault to one of them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/sim/faults.h"
#include "sim/plan/plan.h"
#include "sim/run.h"
#include "sim/system_under_test.h"

namespace sim::inline lockstep_internal {

class Sweep final : public Scenario {
 public:
  static constexpr std::uint64_t kRoundSeeds = 16;

  // The number of aimed runs of each event.
  using Tries = std::map<std::string, std::uint64_t>;

  // `scenario` outlives the sweep, which aims no fault of the kinds in `without`.
  Sweep(const Scenario& scenario, std::vector<io::sim::FaultKind> without) : scenario_(scenario), without_(std::move(without)) {}
  // Tries only the pairs of shard `shard` of `shards`, and continues after the `tries` of an earlier process. Requires: shard < shards.
  Sweep(const Scenario& scenario, std::uint64_t shard, std::uint64_t shards, Tries tries)
      : scenario_(scenario), shard_(shard), shards_(shards), tries_(std::move(tries)) {}

  // Learns from the previous round, and decides the plans of the seeds [first, first + count).
  void begin_round(std::uint64_t first, std::uint64_t count);
  void on_outcome(std::uint64_t seed, const Outcome& outcome);
  // The number of runs until every event so far has had every fault at every target. Further rounds repeat that with other plans.
  std::uint64_t remaining() const;
  // The number of its pairs that it has tried.
  std::uint64_t tried() const;
  const Tries& tries() const { return tries_; }
  bool is_aimed(std::uint64_t seed) const { return aimed_.contains(seed); }
  std::size_t event_count() const { return events_.size(); }

  std::string_view name() const override { return scenario_.name(); }
  // The plan of that seed in this round. An aimed plan keeps the seed of the plan that it repeats.
  Plan draw_plan(std::uint64_t seed) const override;
  base::Result<std::unique_ptr<SystemUnderTest>> make_tenant(const Plan& plan, Findings& findings) const override {
    return scenario_.make_tenant(plan, findings);
  }

 private:
  struct Event {
    std::shared_ptr<const Plan> plan;  // a recent one in which it occurred
    std::uint32_t occurrences = 0;     // in that plan
  };

  void record_event_counts(std::uint64_t seed, const EventCounts& counts);
  // This shard's faults for the event, as positions in the list of all.
  std::vector<std::size_t> faults_for(const std::string& event) const;
  std::uint64_t tries_of(const std::string& event) const;

  const Scenario& scenario_;
  const std::vector<io::sim::FaultKind> without_;
  const std::uint64_t shard_ = 0;
  const std::uint64_t shards_ = 1;
  Tries tries_;
  std::map<std::string, Event> events_;          // those that have occurred, and have a fault in this shard
  bool has_clusters_ = false;                    // some plan had several machines
  std::map<std::uint64_t, Plan> aimed_;          // this round's, by seed
  std::map<std::uint64_t, EventCounts> counts_;  // this round's, by seed
};

}  // namespace sim
