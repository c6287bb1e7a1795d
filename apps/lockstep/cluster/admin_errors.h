// apps/lockstep/cluster/admin_errors.h: what a failed administrative request means, and what the operator can do about it.
#pragma once

#include <cstdint>
#include <string>

#include "core/rpc/status.h"

namespace lockstep {

enum class Failure : std::uint8_t {
  refused,    // It had no effect, and a repetition would fail too.
  elsewhere,  // It had no effect, but another member may accept it.
  later,      // It had no effect, but the cluster may accept it soon.
  unknown,    // It may have had an effect.
};

struct ExplainedFailure {
  Failure kind = Failure::unknown;
  std::string text;  // the server's message, and advice
};

// Requires: `status` is an error.
ExplainedFailure explain_failure(const rpc::Status& status);

}  // namespace lockstep
