// core/service/leader/divergence_search.h: after the leader has found that members' states differ, finds and logs the entry and the table where that began.
//
//   idle -> asking (every member, for its changes after an entry) -> asking for the next ones ... -> idle
#pragma once

#include <string_view>
#include <vector>

#include "core/node/forwarding/peer_round.h"
#include "core/service/request/call_context.h"

namespace service::inline lockstep_internal {

// A log index in digits -> ChangeHistory::excerpt().
inline constexpr std::string_view kPeerChangesPath = "/lockstep.service.Peers/Changes";
void serve_changes(const Machine& machine, rpc::UnaryCall& call, std::string_view request);

class DivergenceSearch final {
 public:
  explicit DivergenceSearch(CallContext& context)
      : context_(context), round_(context.world, io::call_to<&DivergenceSearch::on_round_over>(this)) {}

  // `member` is the one in the minority, or none.
  void start(base::MemberId member, base::LogIndex last_equal);
  void stop() { round_.stop(); }

 private:
  void request_changes();
  void on_round_over(std::vector<node::PeerResponse> responses);

  CallContext& context_;
  node::PeerRound round_;
  base::MemberId member_;
  base::LogIndex after_;
};

}  // namespace service
