// sim/oracles/client_wait.h: how long a client has waited for something that needs only a working cluster.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/base/time.h"

namespace sim::inline lockstep_internal {

struct ClientWait {
  std::uint32_t client = 0;
  std::uint32_t member = 0;  // that the client was connected to
  std::string_view what;     // such as "a response"
  base::Duration waited{};
  // The member can repeat the work under the next leader. It cannot do so for a write, which may therefore time out after an election.
  bool survives_election = false;
  std::string_view failure = {};  // empty if the client got it, or gave up by itself
};

}  // namespace sim
