// sim/node/client/outcome.h: what an error says of the request that got it (behaviour reference §1).
#pragma once

#include <cstdint>

#include "core/rpc/status.h"

namespace sim::inline lockstep_internal {

enum class ErrorMeaning : std::uint8_t {
  unknown,       // it may have taken effect, now or later
  refused,       // certainly without effect
  out_of_range,  // without effect; a revision that it names is compacted, or not there yet
  no_lease,      // without effect; a lease that it names is not there
  forbidden,     // without effect; since users and roles change, even who may do everything is told so now and then
  not_allowed,   // nobody may say that to a request which is in order
};

// Requires: it is an error. Refused and unknown are different answers: what is not certain is unknown.
ErrorMeaning meaning_of(const rpc::Status& status);

// The same for a KV or Lease request to a simulated member. etcd's releases send many errors with the code UNKNOWN, but these services
// of ours only a few. Any other is not allowed.
ErrorMeaning strict_meaning_of(const rpc::Status& status);

// Nobody has decided anything: somebody else may.
bool is_no_answer(const rpc::Status& status);

}  // namespace sim
