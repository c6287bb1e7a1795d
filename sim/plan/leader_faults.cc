#include "sim/plan/leader_faults.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "sim/plan/rates.h"
#include "sim/plan/swarm.h"

namespace sim::inline lockstep_internal {

namespace {

using std::chrono::milliseconds;

// The fault of one round.
enum class RoundFault : std::uint8_t {
  unheard_leader,  // the leader still receives old responses, and leads alongside its successor
  cut_leader,
  frozen,     // paused or suspended
  crash,      // crashes the leader, any member, or all
  hand_over,  // the leader is shut down gracefully, perhaps right after another member
  slow_disk,
  starved_start,  // without descriptors, or on a full disk
  cut_client,
};

// A fault's weight is the number of times that it is listed.
constexpr std::array kFaultsOfCluster = {RoundFault::unheard_leader, RoundFault::unheard_leader, RoundFault::unheard_leader,
                                         RoundFault::cut_leader,     RoundFault::cut_leader,     RoundFault::frozen,
                                         RoundFault::frozen,         RoundFault::crash,          RoundFault::crash,
                                         RoundFault::crash,          RoundFault::hand_over,      RoundFault::slow_disk};
constexpr std::array kFaultsOfSingle = {RoundFault::crash,  RoundFault::crash,     RoundFault::crash,
                                        RoundFault::crash,  RoundFault::hand_over, RoundFault::starved_start,
                                        RoundFault::frozen, RoundFault::slow_disk, RoundFault::cut_client};

class LeaderFaultDrawer {
 public:
  LeaderFaultDrawer(io::sim::Decisions& decisions, base::Duration election_timeout, Plan& plan)
      : decisions_(decisions), election_(election_timeout), plan_(plan) {}

  void draw() {
    draw_rates();
    const std::span<const RoundFault> all = is_group() ? std::span<const RoundFault>(kFaultsOfCluster) : kFaultsOfSingle;
    std::vector<RoundFault> round_faults(1 + below("drill-kinds", 3));
    for (std::uint64_t i = 0; i < round_faults.size(); ++i) round_faults[i] = all[decisions_.below("drill-kind", {i}, all.size())];
    const bool has_stragglers = is_group() && below("drill-stragglers", 2) == 0;
    const bool strikes_twice = below("drill-twice", 3) == 0;
    for (base::Duration at = 3 * election_ + milliseconds(500); at + 2 * election_ < plan_.faults_until;) {
      if (has_stragglers && at >= straggles_until_) add_straggler(at - election_);
      base::Duration over = add(round_faults[below("drill-blow", round_faults.size())], at);
      if (strikes_twice && below("drill-again", 2) == 0) {  // hits the new leader
        const base::Duration again = at + between("drill-again-at", election_, 5 * election_ / 2);
        over = std::max(over, add(round_faults[below("drill-blow", round_faults.size())], again));
      }
      at = over + between("drill-rest", election_ / 2, 3 * election_);
    }
    std::erase_if(plan_.actions, [this](const Action& action) { return action.at >= plan_.faults_until; });
    sort_by_time(plan_.actions);
  }

 private:
  bool is_group() const { return machines_of(plan_) > 1; }
  std::uint32_t next_id() const { return static_cast<std::uint32_t>(plan_.actions.size()); }
  std::uint64_t below(std::string_view purpose, std::uint64_t bound) { return decisions_.below(purpose, {next_id()}, bound); }
  base::Duration between(std::string_view purpose, base::Duration from, base::Duration to) {
    return decisions_.between(purpose, {next_id()}, from, to);
  }

  // Draws a few high rates, because the run is short. Rates that only shape a crash or a failed sync cost nothing, and are always set.
  void draw_rates() {
    constexpr std::uint64_t kLeastOfManner = 500'000;
    const std::uint64_t one_in = is_group() ? 8 : 4;
    for (const RateLimit& limit : rate_limits()) {
      const io::sim::Identity who{io::sim::key(limit.name)};
      const bool is_manner = shapes_a_fault(limit);
      if (!is_manner && decisions_.below("drill-rate-on", who, one_in) != 0) continue;
      if (!is_group() && limit.name.starts_with("peer.")) continue;
      const std::uint64_t most =
          is_manner || is_group() ? limit.per_million_max : std::min(3 * std::uint64_t{limit.per_million_max}, kLeastOfManner);
      plan_.rates[std::string(limit.name)] = 1 + decisions_.below("drill-rate", who, most);
    }
    if (plan_.spares > 0) plan_.rates["member.stopped"] = below("drill-removed-stopped", 1'000'001);
  }

  Action begin(ActionKind kind, base::Duration at, base::Duration lasting) {
    Action action;
    action.id = next_id();
    action.kind = kind;
    action.at = at;
    action.lasting = lasting;
    action.member = static_cast<std::uint32_t>(below("drill-member", machines_of(plan_)));
    return action;
  }

  // Adds the action, and returns when it has healed.
  base::Duration add_to_plan(const Action& action) {
    plan_.actions.push_back(action);
    return action.at + action.delay + action.lasting;
  }

  base::Duration add(RoundFault round_fault, base::Duration at) {
    // Usually long enough for a new leader to be elected and to respond.
    const base::Duration lasting = between("drill-lasting", 3 * election_ / 2, 4 * election_);
    switch (round_fault) {
      case RoundFault::unheard_leader: return add_cut(Shape::outgoing, at, lasting);
      case RoundFault::cut_leader: return add_cut(below("drill-deaf", 4) == 0 ? Shape::incoming : Shape::halves, at, lasting);
      case RoundFault::frozen: return add_at_leader(ActionKind::pause, at, lasting + election_);
      case RoundFault::crash: return add_crash(at, lasting);
      case RoundFault::hand_over: return add_hand_over(at, lasting);
      case RoundFault::slow_disk: return add_at_leader(ActionKind::disk_hang, at, lasting);
      case RoundFault::starved_start: return add_starved_start(at, lasting);
      case RoundFault::cut_client: break;
    }
    Action action = begin(ActionKind::cut_link, at, lasting);
    action.client = static_cast<std::uint32_t>(below("drill-client", plan_.clients));
    return add_to_plan(action);
  }

  base::Duration add_cut(Shape shape, base::Duration at, base::Duration lasting) {
    Action action = begin(ActionKind::cut_leader, at, lasting);
    action.shape = shape;
    if (shape != Shape::halves) action.others = all_others(plan_, action.member);
    if (shape == Shape::outgoing) action.delay = between("drill-hears-late", election_ / 3, election_);
    if (plan_.spares > 0 && below("drill-while-changing", 3) == 0) action.moment = Moment::changing;
    return add_to_plan(action);
  }

  base::Duration add_at_leader(ActionKind kind, base::Duration at, base::Duration lasting) {
    Action action = begin(kind, at, lasting);
    action.hits_leader = is_group();
    action.is_suspension = kind == ActionKind::pause && below("drill-suspended", 2) == 0;
    return add_to_plan(action);
  }

  base::Duration add_crash(base::Duration at, base::Duration lasting) {
    constexpr std::array kMoments = {Moment::any, Moment::syncing, Moment::syncing, Moment::syncing, Moment::storing, Moment::storing};
    Action action = begin(below("drill-killed", 3) == 0 ? ActionKind::process_kill : ActionKind::power_loss, at, lasting);
    action.moment = kMoments[below("drill-moment", kMoments.size())];
    const std::uint64_t whom = below("drill-whom", 4);
    if (whom == 0) action.others = all_others(plan_, action.member);
    action.hits_leader = is_group() && whom != 1;
    // If the only member or all members are down, no election happens meanwhile, so the outage can be short.
    if (!is_group() || whom == 0) action.lasting = between("drill-down", milliseconds(1), election_);
    return add_to_plan(action);
  }

  base::Duration add_hand_over(base::Duration at, base::Duration lasting) {
    if (is_group() && below("drill-behind-another", 2) == 0) {
      add_to_plan(begin(below("drill-killed", 2) == 0 ? ActionKind::process_kill : ActionKind::process_stop, at, lasting));
      at += between("drill-apart", milliseconds(1), 3 * election_ / 2);
    }
    return add_at_leader(ActionKind::process_stop, at, lasting);
  }

  base::Duration add_starved_start(base::Duration at, base::Duration lasting) {
    const base::Duration over =
        add_to_plan(begin(below("drill-full", 2) == 0 ? ActionKind::disk_full : ActionKind::no_descriptors, at, lasting));
    add_to_plan(begin(ActionKind::process_kill, at + lasting / 4, milliseconds(1)));
    return over;
  }

  // The straggler misses some rounds, and returns to a log of several terms, or to a snapshot. A cluster of three has no quorum while its
  // leader is away too.
  void add_straggler(base::Duration at) {
    const base::Duration lasting = between("drill-away", 4 * election_, 14 * election_);
    const base::Duration rest = between("drill-back", 4 * election_, 14 * election_);
    straggles_until_ =
        add_to_plan(begin(below("drill-straggler-down", 2) == 0 ? ActionKind::power_loss : ActionKind::partition, at, lasting)) + rest;
  }

  io::sim::Decisions& decisions_;
  const base::Duration election_;
  Plan& plan_;
  base::Duration straggles_until_{};
};

}  // namespace

bool is_leader_fault_run(io::sim::Decisions& decisions) { return decisions.below("plan-drill", {}, 3) != 0; }

void draw_leader_faults(io::sim::Decisions& decisions, base::Duration election_timeout, Plan& plan) {
  draw_turn_cost(decisions, plan);
  if (machines_of(plan) > 1) draw_broken(decisions, plan);
  LeaderFaultDrawer(decisions, election_timeout, plan).draw();
  // A leader with a hung disk keeps its leadership through heartbeats. The other ailments cost it the leadership immediately.
  if (!plan.broken.empty() && decisions.below("drill-hangs-for-good", {}, 2) == 0) plan.broken.front().ailment = Ailment::hanging;
}

std::vector<Period> critical_periods(const Plan& plan, base::Duration election_timeout) {
  std::vector<Period> periods;
  const auto add = [&](base::Duration from, base::Duration to) {
    const Period period{std::max<base::Duration>(from, milliseconds(1)), std::min(to, plan.faults_until)};
    if (period.from < period.to) periods.push_back(period);
  };
  for (const Action& action : plan.actions) {
    const base::Duration strikes = action.at + action.delay;
    add(strikes - milliseconds(60), strikes + milliseconds(40));
    add(strikes + std::min(election_timeout, action.lasting), strikes + action.lasting + election_timeout / 2);
  }
  return periods;
}

}  // namespace sim
