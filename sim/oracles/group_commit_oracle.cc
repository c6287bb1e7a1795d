#include "sim/oracles/group_commit_oracle.h"

#include <algorithm>
#include <string>
#include <variant>

#include "core/base/log_text.h"
#include "core/replica/command.h"
#include "sim/exemptions.h"

namespace sim::inline lockstep_internal {

void GroupCommitOracle::on_event(std::uint32_t member, const io::Event& event, base::Duration now) {
  if (std::holds_alternative<io::PartTaken>(event) || std::holds_alternative<io::Recovered>(event))
    return members_[member].arrivals.clear();
  if (!view_[member].is_leader) return;
  if (const auto* const appended = std::get_if<io::Appended>(&event)) return on_appended(member, *appended, now);
  if (std::holds_alternative<io::Applied>(event)) {
    for (auto& [request_id, arrived_at] : members_[member].arrivals) arrived_at = std::min(arrived_at, now);
  }
  const auto* const forwarding = std::get_if<io::Forwarding>(&event);
  if (forwarding == nullptr || forwarding->step != io::Forwarding::Step::received) return;
  // A leader may stamp its time into a command, so the command's bytes do not identify it.
  if (const auto command = replica::decode_command(forwarding->command)) members_[member].arrivals[command->requester.request_id] = now;
}

void GroupCommitOracle::on_held(std::uint32_t member) {
  for (auto& [request_id, arrived_at] : members_[member].arrivals) arrived_at = kHeld;
}

void GroupCommitOracle::after_turn(std::uint32_t member, base::Duration busy_until, base::Duration now) {
  Member& state = members_[member];
  if (now > state.busy_until) state.idle_at = now;
  state.busy_until = busy_until;
}

void GroupCommitOracle::on_appended(std::uint32_t member, const io::Appended& entry, base::Duration now) {
  Member& state = members_[member];
  if (entry.kind != base::EntryKind::command || state.arrivals.empty()) return;
  const auto command = replica::decode_command(entry.bytes);
  const auto arrival = command ? state.arrivals.find(command->requester.request_id) : state.arrivals.end();
  if (arrival == state.arrivals.end()) return;
  const base::Duration arrived_at = arrival->second;
  state.arrivals.erase(arrival);
  if (arrived_at == kHeld) return;
  const base::Duration idle_at = now > state.busy_until ? now : state.idle_at;
  if (idle_at <= arrived_at + rules_.group_commit_interval || hindrances_.member_free_from(member) >= arrived_at) return;
  if (arrived_at <= state.refuses_until && findings_.exempt(Exemption::proposal_waits_for_tick)) return;
  findings_.report(VerdictKind::liveness, kName,
                   "member " + member_name(member) + " held a proposal back for " + base::duration_text(now - arrived_at) +
                       ", although it was idle and its group commit may wait only " + base::duration_text(rules_.group_commit_interval),
                   Subject{{}, member_name(member), entry.id.index});
}

}  // namespace sim
