// sim/plan/guided.h: a search that varies the plans of runs that reached a rare coverage probe.
//
// The search runs in rounds. Half of a round's seeds keep the scenario's own plan. Each of the others varies an earlier plan:
//
//   a new seed    the same plan under the new seed, so every delay and every rate-based fault differs
//   a new fault   the same run up to the probe, and one more fault right after it
//
// The plans of a round depend only on the outcomes of earlier rounds, not on the order in which those outcomes arrived.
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
  // Failed runs are ignored, because their variations would find the same failure again.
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
    std::shared_ptr<const Parent> parent;  // the newest run that reached the probe without inheriting it
    std::uint64_t visits = 0;              // the number of such runs, plus the variations spent on the probe
  };
  struct Variation {
    Plan plan;
    std::shared_ptr<const Parent> parent;
  };

  void learn(std::uint64_t seed, std::vector<MarkSighting> sightings);

  const Scenario& scenario_;
  std::map<base::Mark, Lead> leads_;
  std::map<std::uint64_t, Variation> varied_;                     // this round's, by seed
  std::map<std::uint64_t, std::vector<MarkSighting>> sightings_;  // this round's, by seed
};

}  // namespace sim
