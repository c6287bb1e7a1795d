#include "sim/service/model/draw.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <variant>

#include "sim/node/client/client_kind.h"
#include "sim/node/sizes/sizes.h"
#include "sim/oracles/hindrances.h"
#include "sim/plan/draft.h"
#include "sim/plan/swarm.h"
#include "sim/service/model/action_run.h"

namespace sim::service::inline lockstep_internal {

namespace {

using io::sim::Decisions;
using io::sim::Identity;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr base::Duration kLastPause = seconds(3);
constexpr std::uint32_t kLastPauseId = 9900;  // after those of the other faults
constexpr std::uint32_t kFirstLastLine = 100'000;

const lockstep::detail::Action& draw_action(const Workload& workload, Decisions& decisions, const Identity& who) {
  constexpr std::array<std::uint64_t, 8> kFactors = {0, 1, 2, 4, 4, 4, 8, 16};
  const std::uint64_t mix = decisions.below("plan-clients-differ", {}, 2) == 0 ? 0 : 1 + who[0];
  std::vector<std::uint64_t> ends;
  for (const bool is_scaled : {true, false}) {
    std::uint64_t sum = 0;
    ends.clear();
    for (const lockstep::detail::Action& action : workload.actions) {
      const std::uint64_t factor = kFactors[decisions.below("plan-action-factor", {mix, io::sim::key(action.name)}, kFactors.size())];
      ends.push_back(sum += action.weight * (is_scaled ? factor : 1));
    }
    if (sum > 0) break;
  }
  const auto chosen = std::upper_bound(ends.begin(), ends.end(), decisions.below("plan-action", who, ends.back()));
  return workload.actions[static_cast<std::size_t>(chosen - ends.begin())];
}

// Finds out by running the action up to its first call.
bool begins_with_waiting(const Workload& workload, const Line& line) {
  ClientMemory memory;
  Findings ignored;
  Counts counts = workload.probes();
  const ActionRun::Step step = ActionRun(workload, line, 0, memory, ignored, counts).next();
  return std::holds_alternative<Call>(step) && std::get<Call>(step).method->may_wait;
}

class WorkloadDraft {
 public:
  WorkloadDraft(const Workload& workload, Decisions& decisions, Plan& plan)
      : workload_(workload), decisions_(decisions), plan_(plan), draft_(decisions, plan) {}

  void draw(const std::vector<Period>& periods) {
    const auto pause = std::find_if(plan_.actions.begin(), plan_.actions.end(), [](const Action& one) { return one.id == kLastPauseId; });
    const bool has_pause = pause != plan_.actions.end();
    for (std::uint32_t client = 0; client < plan_.clients; ++client) {
      draw_traffic(client, periods, has_pause ? pause->at - seconds(3) : plan_.faults_until);
      // A write in the recovery phase must succeed. After the last pause, nothing else may wake the calls that wait.
      const base::Duration at = plan_.faults_until + decisions_.between("plan-last-at", {client}, seconds(2), seconds(8));
      draft_.add(client, at, noop());
      if (!has_pause) draft_.add(client, at, to_text(draw_line(workload_, decisions_, client, kFirstLastLine)));
    }
    if (has_pause) draw_lines_of_pause(*pause);
    if (decisions_.below("plan-disturbs-clients", {}, 3) == 0) draft_.disturb_processes();
    draft_.sort();
  }

 private:
  static std::string noop() { return to_text(Line{.call = {.request = nullptr, .timeout = seconds(4)}}); }

  // Some runs are nearly idle, so that timers run out and calls keep waiting. In some, all clients send at the same instants.
  void draw_traffic(std::uint32_t client, const std::vector<Period>& periods, base::Duration until) {
    constexpr std::array<std::uint64_t, 4> kCountsMax = {12, 80, 150, 150};
    const std::uint64_t count_max = kCountsMax[decisions_.below("plan-load", {}, kCountsMax.size())];
    const std::uint64_t count = count_max / 4 + decisions_.below("plan-lines", {client}, count_max);
    const base::Duration step = decisions_.below("plan-volleys", {}, 3) == 0 ? milliseconds(250) : base::Duration(1);
    for (std::uint32_t number = 0; number < count; ++number) {
      const Identity who{client, number};
      Period period{milliseconds(500), until};
      if (!periods.empty() && decisions_.below("plan-is-aimed", who, 4) > 0)
        period = periods[decisions_.below("plan-period", who, periods.size())];
      const base::Duration at = std::min(decisions_.between("plan-line-at", who, period.from, period.to), until);
      Line line = draw_line(workload_, decisions_, client, number);
      if (decisions_.below("plan-is-direct", who, 5) == 0) line.call.member = decisions_.below("plan-member", who, machines_of(plan_));
      draft_.add(client, at - at % step, to_text(line));
    }
  }

  // Client 0 writes during the pause, and then fills the log. The others begin to wait before it, mostly at the paused member.
  void draw_lines_of_pause(const Action& pause) {
    for (std::uint32_t client = 1; client < plan_.clients; ++client) {
      Line waiting = draw_line_that(true, client);
      waiting.call.timeout = seconds(28);
      if (decisions_.below("plan-waits-directly", {client}, 5) > 0) waiting.call.member = pause.member;
      draft_.add(client, pause.at - seconds(1), to_text(waiting));
      Line waking = draw_line_that(false, client);
      waking.call.timeout = seconds(4);
      draft_.add(0, pause.at + milliseconds(200), to_text(waking));
    }
    for (int i = 0; i < 150; ++i) draft_.add(0, pause.at + milliseconds(300), noop());
  }

  // Returns any line if a few tries find none.
  Line draw_line_that(bool waits, std::uint32_t client) {
    for (std::uint32_t attempt = 1;; ++attempt) {
      Line line = draw_line(workload_, decisions_, client, kFirstLastLine + attempt);
      if (attempt == 8 || begins_with_waiting(workload_, line) == waits) return line;
    }
  }

  const Workload& workload_;
  Decisions& decisions_;
  Plan& plan_;
  Draft draft_;
};

}  // namespace

Line draw_line(const Workload& workload, Decisions& decisions, std::uint32_t client, std::uint32_t number) {
  const Identity who{client, number};
  Line line;
  line.action = &draw_action(workload, decisions, who);
  line.seed = decisions.below("plan-action-seed", who, 1'000'000);
  const bool is_brief = decisions.below("plan-is-brief", who, 3) > 0;
  line.call.timeout = decisions.between("plan-timeout", who, milliseconds(20), is_brief ? milliseconds(500) : seconds(6));
  return line;
}

// Resetting the member's connections keeps the leader from sending it entries while it is paused.
void draw_last_pause(Decisions& decisions, Plan& plan) {
  constexpr base::Duration kQuietFor = seconds(7);  // most other faults are over by then
  if (plan.members < 3 || !decisions.happens("plan-last-pause", {}, 500'000)) return;
  const auto member = static_cast<std::uint32_t>(decisions.below("plan-last-paused", {}, plan.members));
  if (std::any_of(plan.broken.begin(), plan.broken.end(), [member](const Broken& broken) { return broken.member == member; })) return;
  plan.faults_until += kLastPause + kQuietFor;
  plan.duration += kLastPause + kQuietFor;
  const base::Duration at = plan.faults_until - kLastPause;
  plan.actions.push_back({.id = kLastPauseId, .kind = ActionKind::pause, .at = at, .lasting = kLastPause, .member = member});
  plan.actions.push_back(
      {.id = kLastPauseId + 1, .kind = ActionKind::reset_links, .at = at, .member = member, .others = all_others(plan, member)});
  sort_by_time(plan.actions);
}

void draw_workload(const Workload& workload, Decisions& decisions, const std::vector<Period>& periods, Plan& plan) {
  WorkloadDraft(workload, decisions, plan).draw(periods);
}

void add_last_actions(const Workload& workload, Decisions& decisions, Plan& plan) {
  for (const lockstep::detail::Action& action : workload.actions) {
    Line line = draw_line(workload, decisions, plan.clients, 0);
    line.action = &action;
    line.call.timeout = seconds(12);
    append_client({{plan.clients, 0, plan.faults_until + seconds(10), to_text(line)}}, plan);
  }
}

void add_unhindered_waits(const Workload& workload, Decisions& decisions, Plan& plan) {
  constexpr std::uint32_t kTries = 24;
  if (decisions.below("plan-unhindered-waits", {}, 3) != 0) return;
  // The first waiting calls may use up what earlier writes have left for them.
  std::array<std::vector<Operation>, 2> clients;
  for (std::uint32_t number = 0; number < kTries; ++number) {
    Line line = draw_line(workload, decisions, plan.clients, number);
    line.call.timeout = milliseconds(2500);
    const bool waits = begins_with_waiting(workload, line);
    std::vector<Operation>& lines = clients.at(waits ? 0 : 1);
    const base::Duration delay = waits ? base::Duration() : milliseconds(200) * (1 + std::ssize(lines));
    lines.push_back({plan.clients + (waits ? 0 : 1), number, plan.faults_until + kUnhinderedAfter + delay, to_text(line)});
  }
  if (clients[0].empty() || clients[1].empty()) return;
  for (std::vector<Operation>& lines : clients) append_client(std::move(lines), plan);
}

void add_actions_before_upgrade(const Workload& workload, Decisions& decisions, Plan& plan) {
  constexpr std::uint32_t kActions = 40;
  const base::Duration upgrade_at = milliseconds(size_or(plan, kUpgradeAtSize, 0));
  if (upgrade_at < seconds(1)) return;
  std::vector<Operation> lines;
  for (std::uint32_t number = 0; number < kActions; ++number) {
    Line line = draw_line(workload, decisions, plan.clients, number);
    line.call.timeout = milliseconds(200);
    lines.push_back({plan.clients, number, upgrade_at - milliseconds(20) * (kActions - number), to_text(line)});
  }
  append_client(std::move(lines), plan);
}

}  // namespace sim::service
