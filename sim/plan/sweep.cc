#include "sim/plan/sweep.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "sim/plan/catalogue.h"
#include "sim/plan/rates.h"
#include "sim/plan/second_faults.h"
#include "sim/plan/swarm.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr std::uint64_t kFreshPlanEvery = 8;
constexpr std::ptrdiff_t kAimedFaultsMax = 2;
constexpr std::uint32_t kFirstAimedId = 2'000'000;  // above those of scheduled faults

struct AimedKind {
  ActionKind kind;
  Target target = Target::source;
  Shape shape = Shape::halves;
  bool involves_all = false;
};

// The first ones apply to a single member too.
constexpr std::size_t kAimedKindsOfSingle = 6;
const std::vector<AimedKind>& aimed_kinds() {
  static const std::vector<AimedKind> kAll = [] {
    std::vector<AimedKind> all;
    for (const Target target : {Target::source, Target::leader, Target::follower}) {
      for (const ActionKind kind : {ActionKind::power_loss, ActionKind::process_kill, ActionKind::process_stop, ActionKind::pause,
                                    ActionKind::disk_hang, ActionKind::disk_full})
        all.push_back({kind, target});
      all.push_back({ActionKind::partition, target});
      all.push_back({ActionKind::partition, target, Shape::outgoing, true});
      all.push_back({ActionKind::reset_links, target, Shape::halves, true});
    }
    all.push_back({ActionKind::power_loss, Target::source, Shape::halves, true});
    return all;
  }();
  return kAll;
}

std::size_t aimed_kind_count(bool has_clusters) { return has_clusters ? aimed_kinds().size() : kAimedKindsOfSingle; }

std::ptrdiff_t aim_count(const Plan& plan) {
  return std::count_if(plan.actions.begin(), plan.actions.end(), [](const Action& action) { return action.aim.has_value(); });
}

// Removes the faults that would go on after an aimed one.
Plan without_lasting_faults(Plan plan) {
  std::erase_if(plan.actions, is_second_fault);
  plan.broken.clear();
  std::erase_if(plan.actions, [](const Action& action) { return spoils_a_disk(action.kind); });
  plan.rates.erase("disk.no_descriptor");
  for (const RateLimit& limit : rate_limits()) {
    if (!shapes_a_fault(limit)) plan.rates.erase(std::string(limit.name));
  }
  return plan;
}

Action draw_aimed(io::sim::Decisions& decisions, const AimedKind& kind, Aim aim, const Plan& plan) {
  using std::chrono::milliseconds;
  Action action{.id = kFirstAimedId + static_cast<std::uint32_t>(aim_count(plan)), .kind = kind.kind, .shape = kind.shape};
  if (kind.involves_all) action.others = all_others(plan, action.member);
  // A killed process is back before an election. The other faults outlast one.
  const bool is_brief = kind.kind == ActionKind::process_kill;
  action.lasting = decisions.between("sweep-lasting", {}, milliseconds(is_brief ? 1 : 1200), milliseconds(is_brief ? 100 : 3000));
  aim.target = kind.target;
  action.aim = std::move(aim);
  return action;
}

}  // namespace

void Sweep::begin_round(std::uint64_t first, std::uint64_t count) {
  for (const auto& [seed, counts] : std::exchange(counts_, {})) record_event_counts(seed, counts);
  aimed_.clear();
  for (std::uint64_t i = 0; i < count && !events_.empty(); ++i) {
    if (i % kFreshPlanEvery == 0) continue;
    io::sim::Decisions decisions(first + i);
    // The event with the fewest tries is next. Its name breaks a tie, differently for each seed.
    const auto rank = [&](const auto& one) {
      return std::pair(tries_of(one.first), decisions.draw("sweep-event", {io::sim::key(one.first)}));
    };
    auto& [name, event] =
        *std::min_element(events_.begin(), events_.end(), [&](const auto& a, const auto& b) { return rank(a) < rank(b); });
    const std::vector<std::size_t> faults = faults_for(name);
    const AimedKind& kind = aimed_kinds()[faults[(io::sim::key(name) % aimed_kinds().size() + tries_[name]++) % faults.size()]];
    const auto occurrence = static_cast<std::uint32_t>(1 + decisions.below("sweep-occurrence", {}, event.occurrences));
    Plan plan = *event.plan;
    // Aimed faults have no time, so they come first, in the order in which they strike.
    plan.actions.insert(plan.actions.begin() + aim_count(plan), draw_aimed(decisions, kind, {name, occurrence}, plan));
    leave_out(without_, plan);
    aimed_.emplace(first + i, std::move(plan));
  }
}

// A failed run teaches nothing, because its repetitions would find the same failure.
void Sweep::on_outcome(std::uint64_t seed, const Outcome& outcome) {
  if (!outcome.verdict.is_failure()) counts_[seed] = outcome.events;
}

void Sweep::record_event_counts(std::uint64_t seed, const EventCounts& counts) {
  const auto plan = std::make_shared<const Plan>(draw_plan(seed));
  if (aim_count(*plan) >= kAimedFaultsMax) return;
  const bool is_cluster = machines_of(*plan) > 1;
  has_clusters_ = has_clusters_ || is_cluster;
  if (has_clusters_ && !is_cluster) return;
  io::sim::Decisions decisions(seed);
  for (const auto& [name, count] : counts) {
    if (faults_for(name).empty()) continue;
    Event& event = events_[name];
    // Aimed runs outnumber the others. If each replaced the event's plan, all would soon descend from one.
    if (event.plan != nullptr && is_aimed(seed) && decisions.below("sweep-replaces", {io::sim::key(name)}, kRoundSeeds) != 0) continue;
    event.plan = plan;
    event.occurrences = count;
  }
}

std::vector<std::size_t> Sweep::faults_for(const std::string& event) const {
  std::vector<std::size_t> faults;
  for (std::size_t fault = 0; fault < aimed_kind_count(has_clusters_); ++fault) {
    if ((io::sim::key(event) % shards_ + fault) % shards_ == shard_) faults.push_back(fault);
  }
  return faults;
}

std::uint64_t Sweep::tries_of(const std::string& event) const {
  const auto found = tries_.find(event);
  return found == tries_.end() ? 0 : found->second;
}

std::uint64_t Sweep::remaining() const {
  std::uint64_t sum = 0;
  for (const auto& [name, event] : events_) {
    const std::uint64_t wanted = faults_for(name).size();
    sum += wanted - std::min(wanted, tries_of(name));
  }
  return sum;
}

std::uint64_t Sweep::tried() const {
  std::uint64_t sum = 0;
  for (const auto& [name, tries] : tries_) sum += std::min<std::uint64_t>(tries, faults_for(name).size());
  return sum;
}

Plan Sweep::draw_plan(std::uint64_t seed) const {
  const auto aimed = aimed_.find(seed);
  return aimed != aimed_.end() ? aimed->second : without_lasting_faults(scenario_.draw_focused_plan(seed));
}

}  // namespace sim
