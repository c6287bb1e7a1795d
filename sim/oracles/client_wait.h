// sim/oracles/client_wait.h: how long a client has waited for something that needs only a working cluster.
//
// A wait for a condition, such as a free lock, begins when that condition holds. A client reports a wait when it ends, also if the client
// gives up, and may report it repeatedly before that. SteadyProgressOracle decides whether the cluster was late.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/base/time.h"

namespace sim::inline lockstep_internal {

struct ClientWait {
  // As `member`: the wait is for work that the leader starts by itself, and belongs to no client.
  static constexpr std::uint32_t kLeader = UINT32_MAX;

  // What must be free of hindrances, besides the client's link.
  enum class Needs : std::uint8_t {
    quorum,       // the member, the leader and a quorum
    voters,       // all voters, except that the request's own membership change is no hindrance
    all_members,  // learners too
  };

  std::uint32_t client = 0;
  std::uint32_t member = 0;  // that the client was connected to
  std::string_view what;     // such as "a response"
  base::Duration waited{};
  // The member can repeat the work under the next leader. It cannot do so for a write, which may therefore time out after an election.
  bool survives_election = false;
  std::string_view failure = {};  // empty if the client got it, or gave up by itself
  base::Duration allowance{};     // is added to the usual limit, such as the TTL of a lease that has to expire
  base::Duration lead_time{};     // how long before the wait a hindrance can already have affected the request
  bool may_be_dropped = false;    // a hindered member may never respond, not even with a timeout
  Needs needs = Needs::quorum;
};

}  // namespace sim
