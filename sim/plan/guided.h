// sim/plan/guided.h: a search that varies the plans of runs that reached a rare mark.
//
// The search goes in rounds. Half of a round's seeds keep the scenario's own plan. Each of the others varies an earlier plan:
//
//   another chance   the same plan under the new seed, so every delay and every fault by rate differs
//   another fault    the same run up to the mark, and one more fault right behind it
//
// The plans of a round follow from the outcomes of earlier rounds alone. The order in which those arrived does not matter.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "sim/plan/plan.h"
#include "sim/run.h"
#include "sim/tenant.h"

namespace sim {

class Guided final : public Scenario {
 public:
  static constexpr std::uint64_t kRoundSeeds = 16;

  // `scenario` outlives this.
  explicit Guided(const Scenario& scenario) : scenario_(scenario) {}

  // Learns from the last round, and decides the plans of the seeds [first, first + count).
  void begin_round(std::uint64_t first, std::uint64_t count);
  // A run that failed teaches nothing: its variations would find the same failure again.
  void on_outcome(std::uint64_t seed, const Outcome& outcome);
  bool is_varied(std::uint64_t seed) const { return varied_.count(seed) > 0; }

  std::string_view name() const override { return scenario_.name(); }
  // The plan of that seed in this round. A varied plan may carry the seed of the plan that it came from.
  Plan draw_plan(std::uint64_t seed) const override;
  base::Result<std::unique_ptr<Tenant>> make_tenant(const Plan& plan, Findings& findings) const override {
    return scenario_.make_tenant(plan, findings);
  }

 private:
  struct Parent {
    Plan plan;
    std::vector<MarkSighting> sightings;
  };
  struct Lead {
    std::shared_ptr<const Parent> parent;  // the newest run that reached the mark, and did not inherit it
    std::uint64_t visits = 0;              // such runs, and the variations that were spent on the mark
  };
  struct Variation {
    Plan plan;
    std::shared_ptr<const Parent> parent;
  };

  void learn(std::uint64_t seed, std::vector<MarkSighting> sightings);

  const Scenario& scenario_;
  std::map<base::Mark, Lead> leads_;
  std::map<std::uint64_t, Variation> varied_;                     // of this round, by seed
  std::map<std::uint64_t, std::vector<MarkSighting>> sightings_;  // likewise
};

}  // namespace sim
