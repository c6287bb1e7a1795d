// core/node/maintenance/state_check.h: every few seconds the leader compares the state hash that each member maintains.
//
// The check does not read the store: members remember their hash at some log indices, and it must be equal on all of them. At the first
// difference the leader has the member that differs from a majority of the voters repair itself. If that is not allowed, or the member does
// not confirm it, the leader raises the CORRUPT alarm for it; without a majority, for ID 0. A repair raises
// no alarm, so the leader announces it in the log: before the fence, which may end this leader, and again after it, because the member has
// served until then.
//
// A missing response is not a difference, because the member may be down. Members with an alarm are skipped.
// A leader that has one hands over, because repairs wait for a sound leader.
#pragma once

#include <string>
#include <vector>

#include "core/api/checks.pb.h"
#include "core/node/maintenance/damage_notice.h"
#include "core/node/maintenance/leader_check.h"
#include "core/node/maintenance/state_comparison.h"

namespace node::inline lockstep_internal {

// This member's recent state hashes.
lockstep::records::StateMarks state_hashes(const Context& context);
std::map<base::LogIndex, base::Hash128> hashes_of(const lockstep::records::StateMarks& message);

class StateCheck final : public LeaderCheck {
 public:
  explicit StateCheck(Context& context);

 private:
  void begin_check() override;
  void on_answers(const std::vector<PeerResponse>& answers) override;
  void break_off() override;
  void on_damage_reported(bool is_confirmed);
  void on_end_of_turn();
  using Reports = std::map<base::MemberId, lockstep::records::StateMarks>;
  void hand_over(const MemberStates& states);
  bool repair(const StateDifference& difference, const Reports& reports, base::LogIndex agreed);

  base::LogIndex applied_before_;  // at the previous check
  int undecided_count_ = 0;        // consecutive checks that found a difference but no majority
  base::MemberId fencing_;         // the member that is being asked to fence its store
  base::MemberId repaired_;        // the last one that was asked
  base::Instant repaired_at_;
  lockstep::records::FenceRequest fence_;  // for `fencing_`
  base::LogIndex agreed_;                  // the last entry after which that member agreed with the others
  bool is_fence_due_ = false;              // at the end of this turn
  DamageNotice notice_{context_.world, io::call_to<&StateCheck::on_damage_reported>(this)};
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace node
