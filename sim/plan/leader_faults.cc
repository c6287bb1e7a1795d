#include "sim/plan/leader_faults.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "sim/plan/rates.h"
#include "sim/plan/swarm.h"

namespace sim {

namespace {

using std::chrono::milliseconds;

// What happens in one round.
enum class Blow : std::uint8_t {
  unheard_leader,  // it goes on to hear old answers, and leads beside the next one
  cut_leader,
  frozen,     // paused or suspended
  crash,      // of the leader, of anybody, or of all
  hand_over,  // the leader is asked to end, perhaps right behind another member
  slow_disk,
  start_in_want,  // without descriptors, or on a full disk
  cut_client,
};

// As often as they stand here.
constexpr std::array kBlowsOfGroup = {Blow::unheard_leader, Blow::unheard_leader, Blow::unheard_leader, Blow::cut_leader,
                                      Blow::cut_leader,     Blow::frozen,         Blow::frozen,         Blow::crash,
                                      Blow::crash,          Blow::crash,          Blow::hand_over,      Blow::slow_disk};
constexpr std::array kBlowsOfOne = {Blow::crash,         Blow::crash,  Blow::crash,     Blow::crash,     Blow::hand_over,
                                    Blow::start_in_want, Blow::frozen, Blow::slow_disk, Blow::cut_client};

class LeaderFaultDrawer {
 public:
  LeaderFaultDrawer(io::sim::Decisions& decisions, base::Duration election_timeout, Plan& plan)
      : decisions_(decisions), election_(election_timeout), plan_(plan) {}

  void draw() {
    draw_rates();
    const std::span<const Blow> all = is_group() ? std::span<const Blow>(kBlowsOfGroup) : kBlowsOfOne;
    std::vector<Blow> blows(1 + below("drill-kinds", 3));
    for (std::uint64_t i = 0; i < blows.size(); ++i) blows[i] = all[decisions_.below("drill-kind", {i}, all.size())];
    const bool has_stragglers = is_group() && below("drill-stragglers", 2) == 0;
    const bool strikes_twice = below("drill-twice", 3) == 0;
    for (base::Duration at = 3 * election_ + milliseconds(500); at + 2 * election_ < plan_.faults_until;) {
      if (has_stragglers && at >= straggles_until_) add_straggler(at - election_);
      base::Duration over = add(blows[below("drill-blow", blows.size())], at);
      if (strikes_twice && below("drill-again", 2) == 0) {  // whoever has just taken over
        const base::Duration again = at + between("drill-again-at", election_, 5 * election_ / 2);
        over = std::max(over, add(blows[below("drill-blow", blows.size())], again));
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

  // Few, and high: the run is short. What only says how a crash or a failed sync goes wrong costs nothing, and is always there.
  void draw_rates() {
    constexpr std::uint64_t kLeastOfManner = 500'000;
    const std::uint64_t one_in = is_group() ? 8 : 4;
    for (const RateLimit& limit : rate_limits()) {
      const io::sim::Identity who{io::sim::key(limit.name)};
      const bool is_manner = limit.per_million_max >= kLeastOfManner && limit.name != "disk.cold";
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

  // When it has healed.
  base::Duration keep(const Action& action) {
    plan_.actions.push_back(action);
    return action.at + action.delay + action.lasting;
  }

  base::Duration add(Blow blow, base::Duration at) {
    // Mostly long enough for another leader to be elected, and to answer.
    const base::Duration lasting = between("drill-lasting", 3 * election_ / 2, 4 * election_);
    switch (blow) {
      case Blow::unheard_leader: return add_cut(Shape::outgoing, at, lasting);
      case Blow::cut_leader: return add_cut(below("drill-deaf", 4) == 0 ? Shape::incoming : Shape::halves, at, lasting);
      case Blow::frozen: return add_at_leader(ActionKind::pause, at, lasting + election_);
      case Blow::crash: return add_crash(at, lasting);
      case Blow::hand_over: return add_hand_over(at, lasting);
      case Blow::slow_disk: return add_at_leader(ActionKind::disk_hang, at, lasting);
      case Blow::start_in_want: return add_start_in_want(at, lasting);
      case Blow::cut_client: break;
    }
    Action action = begin(ActionKind::cut_link, at, lasting);
    action.client = static_cast<std::uint32_t>(below("drill-client", plan_.clients));
    return keep(action);
  }

  base::Duration add_cut(Shape shape, base::Duration at, base::Duration lasting) {
    Action action = begin(ActionKind::cut_leader, at, lasting);
    action.shape = shape;
    if (shape != Shape::halves) action.others = all_others(plan_, action.member);
    if (shape == Shape::outgoing) action.delay = between("drill-hears-late", election_ / 3, election_);
    if (plan_.spares > 0 && below("drill-while-changing", 3) == 0) action.moment = Moment::changing;
    return keep(action);
  }

  base::Duration add_at_leader(ActionKind kind, base::Duration at, base::Duration lasting) {
    Action action = begin(kind, at, lasting);
    action.hits_leader = is_group();
    action.is_suspension = kind == ActionKind::pause && below("drill-suspended", 2) == 0;
    return keep(action);
  }

  base::Duration add_crash(base::Duration at, base::Duration lasting) {
    constexpr std::array kMoments = {Moment::any, Moment::syncing, Moment::syncing, Moment::syncing, Moment::storing, Moment::storing};
    Action action = begin(below("drill-killed", 3) == 0 ? ActionKind::process_kill : ActionKind::power_loss, at, lasting);
    action.moment = kMoments[below("drill-moment", kMoments.size())];
    const std::uint64_t whom = below("drill-whom", 4);
    if (whom == 0) action.others = all_others(plan_, action.member);
    action.hits_leader = is_group() && whom != 1;
    // Nobody waits for one who is alone, or for all.
    if (!is_group() || whom == 0) action.lasting = between("drill-down", milliseconds(1), election_);
    return keep(action);
  }

  base::Duration add_hand_over(base::Duration at, base::Duration lasting) {
    if (is_group() && below("drill-behind-another", 2) == 0) {
      keep(begin(below("drill-killed", 2) == 0 ? ActionKind::process_kill : ActionKind::process_stop, at, lasting));
      at += between("drill-apart", milliseconds(1), 3 * election_ / 2);
    }
    return add_at_leader(ActionKind::process_stop, at, lasting);
  }

  base::Duration add_start_in_want(base::Duration at, base::Duration lasting) {
    const base::Duration over = keep(begin(below("drill-full", 2) == 0 ? ActionKind::disk_full : ActionKind::no_descriptors, at, lasting));
    keep(begin(ActionKind::process_kill, at + lasting / 4, milliseconds(1)));
    return over;
  }

  // It misses some rounds, and comes back to a log of several terms, or to a snapshot. A group of three has no quorum while its leader is away too.
  void add_straggler(base::Duration at) {
    const base::Duration lasting = between("drill-away", 4 * election_, 14 * election_);
    const base::Duration rest = between("drill-back", 4 * election_, 14 * election_);
    straggles_until_ =
        keep(begin(below("drill-straggler-down", 2) == 0 ? ActionKind::power_loss : ActionKind::partition, at, lasting)) + rest;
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
  // A leader that hangs keeps its place by heartbeats. The other ailments cost it the lead at once.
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
