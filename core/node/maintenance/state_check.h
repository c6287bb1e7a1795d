// core/node/maintenance/state_check.h: every few seconds the leader compares the state hash that each member maintains.
//
// The check does not read the store: members remember their hash at some log indices, and it must be equal on all of them. At the first
// difference the leader raises the CORRUPT alarm for the member that differs from the majority, or for ID 0 if there is no majority.
// Nothing is repaired automatically.
//
// A missing response is not a difference, because the member may be down or run an earlier version. Members with an alarm are skipped.
#pragma once

#include <string>
#include <vector>

#include "core/node/maintenance/leader_check.h"

namespace node {

// Serializes this member's recent state hashes. The caller seals the message.
std::string state_hashes_message(const Machine& machine);

class StateCheck final : public LeaderCheck {
 public:
  explicit StateCheck(Context& context);

 private:
  void begin_check() override;
  void on_answers(const std::vector<PeerResponse>& answers) override;
  void break_off() override { undecided_count_ = 0; }

  int undecided_count_ = 0;  // consecutive checks that found a difference but no majority
};

}  // namespace node
