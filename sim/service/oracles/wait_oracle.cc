#include "sim/service/oracles/wait_oracle.h"

#include <algorithm>
#include <cstdint>
#include <map>

#include "sim/exemptions.h"
#include "sim/oracles/steady_progress_oracle.h"

namespace sim::service::inline lockstep_internal {

namespace {

constexpr base::Duration kStallMax = SteadyProgressOracle::kStallMax;
static_assert(WaitOracle::kStreamInterval > kStallMax);

}  // namespace

WaitOracle::WaitOracle(const Plan& plan, const Replay& replay, Findings& findings, Counts& counts)
    : plan_(plan), replay_(replay), findings_(findings), counts_(counts) {
  // A client begins each disturbance itself, so one that is due during a pause follows that.
  std::map<std::uint32_t, base::Duration> ends;
  for (const Operation& line : plan.operations) {
    std::optional<Disturbance> one = parse_disturbance(line).value_or(std::nullopt);
    if (!one) continue;
    one->at = std::max(one->at, ends[line.client]);
    ends[line.client] = one->at + one->lasting;
    disturbances_.push_back(*one);
  }
}

void WaitOracle::advance(base::Duration now) {
  const bool has_alarm = replay_.has_alarm(etcdserverpb::CORRUPT) || replay_.has_alarm(etcdserverpb::NOSPACE);
  is_busy_ = has_alarm || !replay_.is_founded() || replay_.has_upgrade_work() || replay_.needs_operator();
  if (is_busy_) busy_until_ = now;
  for (const Disturbance& one : disturbances_) {
    if (one.at <= now) busy_until_ = std::max(busy_until_, std::min(now, one.at + one.lasting));
  }
}

// The leader has one round of ticks in flight at a time. So the exact limit applies to a timer that is set, and whose leader has had no tick
// to commit, for as long before its deadline as a commit may take.
void WaitOracle::on_applied(base::Term term, const Replay::Effect& effect, lockstep::Time cluster_time) {
  if (std::exchange(term_, term) != term) has_stamp_ = false;
  if (judge_ && !effect.fired.empty()) {
    const Replay::Timer& timer = effect.fired.front();
    const bool was_ticker_idle = has_stamp_ && !is_busy_ && ticker_busy_until_ + kStallMax <= timer.deadline;
    if (was_ticker_idle && timer.duration >= kStallMax && timer.waits_for.empty()) {
      ++counts_["timer_deadlines_judged"];
      judge_({.member = ClientWait::kLeader,
              .what = "a timer that is due",
              .waited = cluster_time - timer.deadline,
              .survives_election = true,
              .allowance = kTimerLateMax - kStallMax});
    } else {
      findings_.exempt(Exemption::timer_behind_other_work);
    }
  }
  if (!has_stamp_ || is_busy_ || effect.what == "tick") ticker_busy_until_ = cluster_time;
  has_stamp_ = has_stamp_ || cluster_time != cluster_time_;
  cluster_time_ = cluster_time;
}

void WaitOracle::on_call_waiting(std::uint32_t client, std::optional<std::uint32_t> member, base::Duration since, base::Duration now) {
  if (now - since <= kStallMax) return;
  if (busy_until_ > since && findings_.exempt(Exemption::call_waits_for_state)) since = busy_until_;
  // The judge needs the member, because a call in the process of a learner waits for its promotion.
  report_client_wait({.client = client, .member = member.value_or(ClientWait::kLeader), .what = "a response", .waited = now - since});
}

std::optional<base::Duration> WaitOracle::take_stream_check(base::Duration now) {
  if (!judge_ || now - std::max(streams_checked_at_, busy_until_) < kStreamInterval) return std::nullopt;
  streams_checked_at_ = now;
  return now - kStreamInterval;
}

void WaitOracle::on_stream_waiting() {
  report_client_wait({.member = ClientWait::kLeader, .what = "a stream's next message", .waited = kStreamInterval});
}

// A remote client may have its call at any member. Its longest timeout has passed when all members count as free.
void WaitOracle::report_client_wait(ClientWait wait) {
  if (!judge_) return;
  const bool may_be_refused = plan_.sizes.contains("held_call_bytes") || plan_.sizes.contains("memory_limit_bytes");
  if (may_be_refused && findings_.exempt(Exemption::waits_with_memory_limit)) return;
  // Clients have the addresses of all machines, and wait for their connection to one that is no member.
  if (plan_.spares > 0 && findings_.exempt(Exemption::call_at_lost_member)) return;
  wait.survives_election = true;
  wait.needs = ClientWait::Needs::all_members;
  judge_(wait);
}

}  // namespace sim::service
