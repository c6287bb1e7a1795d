// core/node/lineage/voter_poll.h: a member without a leader asks its voters for their lineage.
//
// A member that is left over from an earlier history is rejected by its peers, and would wait for a leader for ever. Only responses count,
// which come from the voters' own peer URLs. A caller may be a copy that runs anywhere.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/node/forwarding/peer_round.h"
#include "core/replica/replica.h"

namespace node::inline lockstep_internal {

// The response to kPeerLineagePath.
std::string encode_lineage_report(const wal::Identity& identity, std::uint64_t lineage);

class VoterPoll final {
 public:
  using OnOutvoted = std::function<void(const base::Error& why)>;

  // `on_outvoted` is called on a turn of its own if a majority of the voters has another lineage.
  VoterPoll(const io::World& world, const replica::Replica& replica, OnOutvoted on_outvoted)
      : world_(world),
        replica_(replica),
        on_outvoted_(std::move(on_outvoted)),
        round_(world_, io::call_to<&VoterPoll::on_round_over>(this)) {}
  VoterPoll(const VoterPoll&) = delete;
  VoterPoll& operator=(const VoterPoll&) = delete;
  ~VoterPoll() = default;

  // Has no effect while the previous round is in flight. Requires: `own_lineage` is not 0.
  void ask(std::uint64_t own_lineage);
  void stop() { round_.stop(); }

 private:
  void on_round_over(const std::vector<PeerResponse>& responses);

  const io::World world_;
  const replica::Replica& replica_;
  const OnOutvoted on_outvoted_;
  std::uint64_t asked_for_ = 0;  // this member's lineage; 0: no round is in flight
  PeerRound round_;
};

}  // namespace node
