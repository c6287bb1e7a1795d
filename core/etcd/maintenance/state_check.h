// core/etcd/maintenance/state_check.h: the leader compares the hash of the state that every member keeps anyway, every few seconds.
//
// It costs no look at the store: members remember what the hash was at some log indices, and the log makes it the same everywhere. At the
// first difference the alarm CORRUPT is raised, for the member whose state most of the group does not have, or for id 0 where nobody can
// tell. Nothing is repaired by itself.
//
// No answer is no difference: members of earlier versions do not know the question, others are down. Who has an alarm already is left out.
#pragma once

#include <string>
#include <vector>

#include "core/etcd/maintenance/leader_check.h"

namespace etcd {

// Its own marks, sealed by whoever sends them.
std::string state_marks_message(const StateMachine& machine);

class StateCheck final : public LeaderCheck {
 public:
  explicit StateCheck(ServiceContext& context);

 private:
  void begin_check() override;
  void on_answers(const std::vector<PeerResponse>& answers) override;
  void break_off() override { undecided_count_ = 0; }

  int undecided_count_ = 0;  // checks in a row that saw a difference, and not who is wrong
};

}  // namespace etcd
