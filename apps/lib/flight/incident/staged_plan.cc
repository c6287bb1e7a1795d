#include "apps/lib/flight/incident/staged_plan.h"

#include <algorithm>
#include <utility>

#include "apps/lib/flight/incident/incident.h"
#include "core/base/mark.h"
#include "sim/node/sizes/sizes.h"
#include "sim/plan/swarm.h"

namespace flight::inline lockstep_internal {

namespace {

using std::chrono::seconds;

constexpr base::Duration kStagedTimeMax = seconds(45);
constexpr base::Duration kStagedRecovery = seconds(50);
constexpr base::Duration kStagedFault = seconds(2);  // if the recording does not give a duration

void order_actions(sim::Plan& plan) {
  std::stable_sort(plan.actions.begin(), plan.actions.end(), [](const sim::Action& a, const sim::Action& b) { return a.at < b.at; });
  std::uint32_t id = 0;
  for (sim::Action& action : plan.actions) action.id = id++;
}

// `zero` is the time at which the plan begins.
void stage_faults(const IncidentLog& one, const std::vector<std::uint64_t>& members, std::int64_t from, std::int64_t zero,
                  sim::Plan& plan) {
  const auto number_of = [&](std::uint64_t id) {
    return static_cast<std::uint32_t>(std::find(members.begin(), members.end(), id) - members.begin());
  };
  bool leads = false;
  for (const Note& note : one.notes) {
    if (note.is(sim::StoryKind::part)) leads = note.other == one.self;
    sim::Action action{.at = base::Duration(note.at - zero), .lasting = kStagedFault, .member = number_of(one.self)};
    if (note.at < from || action.member >= plan.members) continue;
    if (note.kind == Note::Kind::gap) {
      action.kind = sim::ActionKind::pause;
      action.lasting = std::min(base::Duration(note.index), base::Duration(note.at - from));
      action.at -= action.lasting;
      action.hits_leader = leads;
    } else if (note.kind == Note::Kind::peer_lost && number_of(note.other) < plan.members && note.other != one.self) {
      action.kind = sim::ActionKind::reset_links;
      action.others = {number_of(note.other)};
    } else if (note.is(sim::StoryKind::rare_branch) && note.text == to_text(base::Mark::store_without_space)) {
      action.kind = sim::ActionKind::disk_full;
    } else if (note.is(sim::StoryKind::crashed) && one.recording.end.kind != EndKind::crashed) {  // the run must crash unaided
      const EndKind end = one.recording.end.kind;
      action.kind = end == EndKind::stopped || end == EndKind::renewed ? sim::ActionKind::process_stop : sim::ActionKind::process_kill;
    } else {
      continue;
    }
    const bool is_in_force = std::any_of(plan.actions.begin(), plan.actions.end(), [&](const sim::Action& other) {
      return other.kind == action.kind && other.member == action.member && other.at <= action.at && action.at < other.at + other.lasting;
    });
    if (!is_in_force) plan.actions.push_back(std::move(action));
  }
}

}  // namespace

Staged stage(const std::vector<IncidentLog>& incident_logs, const node::Config& config, const StageRequests& stage_requests) {
  const std::int64_t end = incident_logs.front().end;
  std::int64_t from = end;
  for (const IncidentLog& one : incident_logs) {
    if (!one.notes.empty()) from = std::min(from, std::max(one.detail_from, one.notes.front().at));
  }
  from = std::max(from, end - kStagedTimeMax.count());
  const base::Duration begin = 5 * config.election_timeout;  // the cluster has a leader by then
  StagedRequests requests = stage_requests(incident_logs, from, begin);
  const std::vector<std::uint64_t> members = members_in(incident_logs);

  sim::Plan plan;
  // A follower's recording shows only its leader, so also count the initial cluster.
  plan.members = static_cast<std::uint32_t>(
      std::min<std::size_t>(members.size() == 1 ? 1 : std::max(members.size(), config.initial_cluster.size()), sim::kMembersMax));
  plan.scenario = plan.members == 1 ? "single" : "cluster";
  plan.clients = std::max(requests.clients, 1U);
  plan.operations = std::move(requests.operations);
  plan.faults_until = begin + base::Duration(end - from) + 2 * kStagedFault;
  plan.duration = plan.faults_until + kStagedRecovery;
  plan.sizes["heartbeat_interval_ns"] = static_cast<std::uint64_t>(config.heartbeat_interval.count());
  plan.sizes["election_timeout_ns"] = static_cast<std::uint64_t>(config.election_timeout.count());
  for (const IncidentLog& one : incident_logs) stage_faults(one, members, from, from - begin.count(), plan);
  order_actions(plan);
  return {std::move(plan), std::move(requests.left_out)};
}

sim::Plan varied(sim::Plan plan, std::uint64_t seed, DrawSizes draw_sizes) {
  plan.seed = seed;
  if (seed % 3 == 1) return plan;
  io::sim::Decisions decisions(seed);
  draw_sizes(decisions, plan);
  if (plan.members > 1) sim::draw_group_sizes(decisions, plan);
  if (seed % 3 == 2) return plan;
  const std::vector<sim::Action> recorded = std::exchange(plan.actions, {});
  sim::draw_faults(decisions, sim::Budget::within, plan);
  plan.broken.clear();  // the recorded clients send nothing in the recovery phase
  plan.actions.insert(plan.actions.end(), recorded.begin(), recorded.end());
  order_actions(plan);
  return plan;
}

}  // namespace flight
