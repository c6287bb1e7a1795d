#include "sim/plan/guided.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "io/sim/decisions.h"
#include "sim/links.h"

namespace sim {

namespace {

// The new fault repeats one of the plan's faults, so the scenario and `--without` still allow the plan. Returns false if the plan has no
// fault to repeat, or the faults have ended by then.
bool add_fault_behind(const MarkSighting& sighting, io::sim::Decisions& decisions, Plan& plan) {
  constexpr std::uint64_t kDelayDoublings = 15;  // from 64 microseconds to a second
  std::vector<const Action*> repeatable;
  std::uint32_t last_id = 0;
  for (const Action& action : plan.actions) {
    if (!spoils_a_disk(action.kind)) repeatable.push_back(&action);
    last_id = std::max(last_id, action.id);
  }
  const base::Duration delay_max = std::chrono::microseconds(64) * (1 << decisions.below("guided-delay-class", {}, kDelayDoublings));
  const base::Duration at = sighting.at + decisions.between("guided-delay", {}, base::Duration(1), delay_max);
  if (repeatable.empty() || at >= plan.faults_until) return false;

  Action fault = *repeatable[decisions.below("guided-fault", {}, repeatable.size())];
  if (decisions.below("guided-hits-another", {}, 3) > 0) fault = moved_to(sighting.member, fault);
  fault.id = last_id + 1;
  fault.at = at;
  fault.moment = Moment::any;
  const auto later = std::find_if(plan.actions.begin(), plan.actions.end(), [at](const Action& action) { return action.at > at; });
  plan.actions.insert(later, std::move(fault));
  return true;
}

// Requires: `mark` is among the sightings.
Plan varied_plan(Plan plan, const std::vector<MarkSighting>& sightings, base::Mark mark, std::uint64_t seed) {
  io::sim::Decisions decisions(seed);
  std::vector<MarkSighting> of_mark;
  std::copy_if(sightings.begin(), sightings.end(), std::back_inserter(of_mark),
               [mark](const MarkSighting& one) { return one.mark == mark; });
  const MarkSighting& sighting = of_mark[decisions.below("guided-sighting", {}, of_mark.size())];
  const bool wants_fault = decisions.below("guided-way", {}, 2) == 0;
  if (!wants_fault || !add_fault_behind(sighting, decisions, plan)) plan.seed = seed;
  return plan;
}

}  // namespace

void Guided::begin_round(std::uint64_t first, std::uint64_t count) {
  for (auto& [seed, sightings] : std::exchange(sightings_, {})) learn(seed, std::move(sightings));
  varied_.clear();
  if (leads_.empty()) return;
  // Varies the second half rather than every other seed, so that two jobs each get both kinds of plans.
  for (std::uint64_t place = kRoundSeeds / 2; place < count; ++place) {
    const auto is_rarer = [](const auto& a, const auto& b) { return a.second.visits < b.second.visits; };
    auto& [mark, lead] = *std::min_element(leads_.begin(), leads_.end(), is_rarer);
    ++lead.visits;
    const std::uint64_t seed = first + place;
    varied_[seed] = {varied_plan(lead.parent->plan, lead.parent->sightings, mark, seed), lead.parent};
  }
}

void Guided::on_outcome(std::uint64_t seed, const Outcome& outcome) {
  if (!outcome.verdict.is_failure()) sightings_[seed] = outcome.sightings;
}

// Inherited probes do not count. Otherwise the descendants of one plan would take over the search.
void Guided::learn(std::uint64_t seed, std::vector<MarkSighting> sightings) {
  std::set<base::Mark> own;
  for (const MarkSighting& sighting : sightings) own.insert(sighting.mark);
  if (const auto varied = varied_.find(seed); varied != varied_.end()) {
    for (const MarkSighting& sighting : varied->second.parent->sightings) own.erase(sighting.mark);
  }
  if (own.empty()) return;
  const auto parent = std::make_shared<const Parent>(Parent{draw_plan(seed), std::move(sightings)});
  for (const base::Mark mark : own) {
    Lead& lead = leads_[mark];
    lead.parent = parent;
    ++lead.visits;
  }
}

Plan Guided::draw_plan(std::uint64_t seed) const {
  const auto varied = varied_.find(seed);
  return varied == varied_.end() ? scenario_.draw_plan(seed) : varied->second.plan;
}

}  // namespace sim
