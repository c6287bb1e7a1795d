// core/service/recovery/state_poll.h: finds the members whose snapshot may replace the store of a member that has crashed in an entry.
//
// A handler may crash because of a row that only the sound members have. The member that has not crashed is then the one that has diverged.
// So its state counts only if a majority of the voters confirms it (node::is_state_confirmed()).
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "core/node/forwarding/peer_round.h"
#include "core/service/request/call_context.h"

namespace service::inline lockstep_internal {

class StatePoll final {
 public:
  explicit StatePoll(CallContext& context) : context_(context) {}

  // Requests the state hashes of all members, unless a round is still open.
  void refresh(base::LogIndex entry);
  // Returns the members that the last round has confirmed, or nullopt if that round was about another entry.
  std::optional<std::set<base::MemberId>> confirmed(base::LogIndex entry) const;
  void stop() { round_.stop(); }

 private:
  void on_round_over(std::vector<node::PeerResponse> responses);

  CallContext& context_;
  node::PeerRound round_{context_.world, io::call_to<&StatePoll::on_round_over>(this)};
  std::optional<base::LogIndex> polling_for_;
  base::LogIndex polled_for_;
  std::set<base::MemberId> confirmed_;
};

}  // namespace service
