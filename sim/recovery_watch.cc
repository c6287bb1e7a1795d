#include "sim/recovery_watch.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/mark.h"
#include "sim/exemptions.h"
#include "sim/member.h"

namespace sim::inline lockstep_internal {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr base::Duration kWatchLookInterval = milliseconds(50);
// Reading the counters renders each member's metrics, which is too expensive for every look.
constexpr base::Duration kCounterInterval = seconds(3);
// A dead connection is given up after 5 s, a refused peer is dialled again after 5 s, and a request times out after 7 s.
constexpr base::Duration kLongTimeoutsEndWithin = seconds(8);
// A write and its sync may each hang for 6 s (plan/rates.cc).
constexpr base::Duration kHungCallsEndWithin = seconds(12);

// The other rates only decide what a crash destroys, or cost little time.
bool causes_faults(const std::string& rate) {
  if (rate == "link.split" || rate == "link.distant" || rate == "disk.cold" || rate == "member.stopped") return false;
  const auto only_shapes = [&rate](const RateLimit& limit) { return limit.name == rate && shapes_a_fault(limit); };
  return std::ranges::none_of(rate_limits(), only_shapes);
}

// The run's small limits make a member drop messages or entries under load.
bool is_overload(base::Mark probe) {
  using enum base::Mark;
  constexpr base::Mark kProbes[] = {message_lost_for_room, append_without_room, log_cut_under_snapshot, store_snapshot_cut_off,
                                    proposals_slowed};
  return std::ranges::count(kProbes, probe) > 0;
}

}  // namespace

// A rate can strike anywhere at any time, and some of its faults are known only afterwards. So it hinders everything while faults last.
RecoveryWatch::RecoveryWatch(Course& course, const RecoveryRules& rules)
    : course_(course),
      rules_(rules),
      needless_(rules_, hindrances_, view_, course.findings),
      steady_(rules_, hindrances_, view_, course.findings),
      group_commit_(rules_, hindrances_, view_, course.findings) {
  const Plan& plan = course.plan;
  const bool has_rates = std::ranges::any_of(plan.rates, [](const auto& rate) { return rate.second > 0 && causes_faults(rate.first); });
  if (!has_rates && plan.pins.empty()) return;
  const bool may_hang = course.faults.disk.hung_per_million > 0 || !plan.pins.empty();
  hindrances_.hinder_cluster(plan.faults_until + (may_hang ? kHungCallsEndWithin : kLongTimeoutsEndWithin));
  slow_disk_until_.fill(plan.faults_until);
  course_.findings.exempt(Exemption::hindered_by_rates);
}

base::Duration RecoveryWatch::now() const { return course_.sim.now().since_start(); }

void RecoveryWatch::on_action(const Action& action) {
  needless_.on_fault();
  hindrances_.on_action(action, now());
  has_lost_power_ = has_lost_power_ || action.kind == ActionKind::power_loss || action.kind == ActionKind::lost_disk;
  if (action.kind == ActionKind::disk_full) course_.findings.exempt(Exemption::hindered_after_full_disk);
  if (spoils_a_disk(action.kind)) course_.findings.exempt(Exemption::hindered_by_damage);
  const base::Duration until = now() + action.delay + action.lasting;
  if (action.kind == ActionKind::disk_hang) slow_disk_until_[action.member] = std::max(slow_disk_until_[action.member], until);
  if (action.kind == ActionKind::slow_links) slow_links_until_ = std::max(slow_links_until_, until);
}

void RecoveryWatch::on_event(std::uint32_t member, const io::Event& event) {
  // The engine delivers probes after their turn, which is too late for an event in the same turn.
  if (std::ranges::any_of(course_.members[member]->node().observation().new_marks, is_overload)) hindrances_.hinder_cluster(now());
  needless_.on_event(member, event, now());
  view_.on_event(member, event, now());
  group_commit_.on_event(member, event, now());
  if (std::holds_alternative<io::Recovered>(event)) {
    hindrances_.on_up(member, now());
    read_configuration();
  } else if (const auto* const appended = std::get_if<io::Appended>(&event);
             appended != nullptr && appended->kind == base::EntryKind::configuration) {
    changed_at_ = std::max(changed_at_, appended->id.index);
    course_.findings.exempt(Exemption::hindered_by_membership);
    hindrances_.hinder_by_change(now(), now() + kLongTimeoutsEndWithin);
  }
}

void RecoveryWatch::on_probe(std::uint32_t member, base::Mark probe) {
  if (is_overload(probe) && course_.findings.exempt(Exemption::hindered_by_overload)) hindrances_.hinder_cluster(now());
  // A client may have asked for a transfer to a hindered member, which holds writes back for an election timeout.
  // Forwarded writes reach only the second of these probes.
  const bool is_transfer = probe == base::Mark::proposal_while_handing_over || probe == base::Mark::transfer_given_up;
  if (is_transfer && course_.findings.exempt(Exemption::hindered_by_transfer)) hindrances_.hinder_clients(now());
  // A member becomes ready by a forwarded write, which such a transfer holds back too.
  for (const Member* const one : course_.members) {
    if (probe != base::Mark::transfer_waits_for_log || one->number() == member || view_[one->number()].is_ready) continue;
    if (course_.findings.exempt(Exemption::hindered_by_transfer)) hindrances_.hinder_member(one->number(), now() + rules_.election_timeout);
  }
  // The member asks its peers again within this time.
  if (probe == base::Mark::service_state_too_old && course_.findings.exempt(Exemption::hindered_by_old_state))
    hindrances_.hinder_member(member, now() + 2 * rules_.election_timeout);
  const bool is_refusal = probe == base::Mark::proposal_passed_on || probe == base::Mark::proposal_beyond_uncommitted ||
                          probe == base::Mark::service_waits_for_heartbeats;
  if (is_transfer || is_refusal) group_commit_.on_refused(member, now());
  if (probe == base::Mark::service_barrier_holds) group_commit_.on_held(member);
  needless_.on_probe(member, probe, now());
  if (probe == base::Mark::gate_kept) steady_.on_log_full(member, now());
}

void RecoveryWatch::on_shutdown(std::uint32_t member) {
  needless_.on_shutdown(member, now());
  hindrances_.on_down(member);
}

void RecoveryWatch::on_failed(std::uint32_t member, const base::Error& error) {
  if (error.code == base::Code::io || error.code == base::Code::no_space) needless_.on_io_failure(member, error.detail, now());
  hindrances_.on_down(member);
}

void RecoveryWatch::on_down(std::uint32_t member) {
  hindrances_.on_down(member);
  view_.on_down(member);
  // Its peers may not be notified that their connections are dead.
  if (course_.faults.node.half_open_per_million > 0) hindrances_.hinder_member(member, now() + kLongTimeoutsEndWithin);
}

void RecoveryWatch::on_broken(std::uint32_t member) {
  needless_.on_fault();
  hindrances_.hinder_member(member, Hindrances::kForever);
  has_lost_power_ = true;
}

// A client notices a dead connection only when it next uses it.
void RecoveryWatch::on_waited(const ClientWait& wait) {
  const bool may_be_half_open = course_.faults.node.half_open_per_million > 0 && has_lost_power_;
  // A service's client does not say which member it uses, and so needs them all.
  const bool has_connection = wait.member != ClientWait::kLeader || wait.needs == ClientWait::Needs::all_members;
  if (!may_be_half_open || !has_connection) steady_.on_waited(wait, now());
  else course_.findings.exempt(Exemption::waits_on_dead_connections);
}

void RecoveryWatch::after_turn() {
  for (Member* const member : course_.members)
    group_commit_.after_turn(member->number(), member->node().host().ready_at().since_start(), now());
  if (now() < looked_at_ + kWatchLookInterval) return;
  if (changed_at_ > base::LogIndex()) read_configuration();
  prolong_slow_faults();
  looked_at_ = now();
  needless_.sample_cluster(now());
  steady_.sample_cluster(now());
  if (now() >= counted_at_ + kCounterInterval) read_counters();
}

// The cluster is hindered while a change is not complete, and while a member of the configuration has never started.
void RecoveryWatch::read_configuration() {
  const Configurations& configurations = course_.oracles.configurations();
  const Configurations::Change* const committed = configurations.committed();
  if (committed == nullptr) return;
  bool is_changing =
      std::ranges::any_of(course_.members, [this](const Member* one) { return course_.oracles.has_open_change(one->name()); });
  bool lacks_learner = false;
  std::vector<std::uint32_t> voters;
  std::vector<std::uint32_t> learners;
  for (const raft::Member& member : committed->configuration.members) {
    const auto name = configurations.names().find(member.id);
    const bool has_started = name != configurations.names().end();
    if (!has_started && member.is_learner && changed_at_ > base::LogIndex()) lacks_learner = true;
    else is_changing = is_changing || !has_started || member.is_leaving;
    if (has_started) (member.is_learner ? learners : voters).push_back(Hindrances::number_of(name->second));
  }
  // Without members, nothing is judged. The voters must respond to the addition of a learner before that can start.
  if (is_changing) hindrances_.set_members({}, {});
  else hindrances_.set_members(std::move(voters), std::move(learners));
  if ((is_changing || lacks_learner) && changed_at_ > base::LogIndex()) hindrances_.hinder_by_change(now(), now() + kLongTimeoutsEndWithin);
}

// A job or a turn that has begun on a slow disk stays slow, and a narrow link keeps its pace for the bytes that it has taken.
void RecoveryWatch::prolong_slow_faults() {
  for (Member* const member : course_.members) {
    base::Duration& until = slow_disk_until_[member->number()];
    if (until < looked_at_ || until > now() || !member->node().is_up()) continue;
    if (member->node().running_jobs().empty() && member->node().host().ready_at() <= course_.sim.now() + kWatchLookInterval) continue;
    until = now();
    hindrances_.hinder_member(member->number(), now() + kWatchLookInterval);
  }
  if (slow_links_until_ >= looked_at_ && slow_links_until_ <= now()) {
    hindrances_.prolong_links(slow_links_until_, course_.sim.network().backlog_until().since_start());
  }
}

// An idle cluster is left to StabilityOracle.
void RecoveryWatch::read_counters() {
  if (course_.oracles.committed() == committed_when_counted_ || !needless_.is_quiet(now())) return;
  counted_at_ = now();
  committed_when_counted_ = course_.oracles.committed();
  for (const std::uint32_t number : hindrances_.members()) {
    Member& member = *course_.members[number];
    if (member.is_ready()) needless_.on_counters(number, course_.tenant.figures(*member.node().program()), now());
  }
}

}  // namespace sim
