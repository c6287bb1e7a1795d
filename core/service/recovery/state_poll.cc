#include "core/service/recovery/state_poll.h"

#include <utility>

#include "core/node/command.h"
#include "core/node/forwarding/paths.h"
#include "core/node/maintenance/state_check.h"
#include "core/node/maintenance/state_comparison.h"
#include "core/node/parse.h"

namespace service::inline lockstep_internal {

void StatePoll::refresh(base::LogIndex entry) {
  ASSERT(entry != base::LogIndex());
  if (polling_for_) return;
  polling_for_ = entry;

  // Blocked members have no later hash, and the others would soon forget this one.
  context_.machine.state_marks().pin(entry.previous());
  lockstep::records::StateMark wanted;
  wanted.set_index(entry.previous().value());
  round_.follow(node::peers_of(context_.replica.configuration(), context_.machine.member()));
  round_.ask(node::kPeerStatePath, wanted.SerializeAsString(), context_.config.election_timeout);
}

std::optional<std::set<base::MemberId>> StatePoll::confirmed(base::LogIndex entry) const {
  return entry == polled_for_ ? std::optional(confirmed_) : std::nullopt;
}

void StatePoll::on_round_over(std::vector<node::PeerResponse> responses) {
  ASSERT(polling_for_.has_value());
  polled_for_ = *std::exchange(polling_for_, std::nullopt);
  confirmed_.clear();
  if (context_.is_stopped) return;

  responses.push_back({context_.machine.member(), node::state_hashes(context_).SerializeAsString()});
  node::MemberStates states;
  node::CopiedStates copies;
  for (const node::PeerResponse& response : responses) {
    lockstep::records::StateMarks marks;
    if (!response.answer || !node::parse(marks, *response.answer)) continue;
    // Another member may have taken over its address.
    if (marks.cluster_id() != context_.machine.cluster().value() || marks.member_id() != response.member.value()) continue;
    states[response.member] = node::hashes_of(marks);
    copies[response.member] = base::LogIndex(marks.copied_at());
  }

  const raft::Configuration& configuration = context_.replica.configuration();
  std::set<base::MemberId> voters;
  for (const raft::Member& member : configuration.members) {
    if (configuration.is_voter(member.id)) voters.insert(member.id);
  }
  for (const raft::Member& member : configuration.members) {
    if (node::is_state_confirmed(member.id, polled_for_, states, copies, voters)) confirmed_.insert(member.id);
  }
}

}  // namespace service
