// core/replica/proposer.h: admits proposals, and brings them to the leader's log in batches.
//
//   propose() -> queued -> (a follower forwards it) -> (a leader waits for its group commit, or its rate) -> appended
//
// A leader treats forwarded proposals like its own. If its state machine has an Evaluator, they all pass through the queue (evaluation.h).
// The proposers wait in proposals.h until the applier responds.
//
// Invariants:
//   - A command reaches Raft at most once. It leaves the queue exactly when Raft takes it.
//   - A forwarded proposal that waits for a group commit is not forgotten: the timer is armed, or the end of the turn is requested.
//   - Only a member that has led in a proposal's term passes it on, so proposals cannot go in circles.
//
// A crash loses the queue. Its proposers never learn an outcome.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/raft/message.h"
#include "core/replica/applier.h"
#include "core/replica/driver.h"
#include "core/replica/evaluation.h"
#include "core/replica/group_commit.h"
#include "core/replica/proposals.h"
#include "core/replica/rate_limiter.h"
#include "io/callback.h"
#include "io/clock.h"

namespace replica::inline lockstep_internal {

class Proposer {
 public:
  using Forwards = std::vector<std::pair<base::MemberId, raft::ForwardedProposal>>;  // with their senders

  // Both references outlive it. `on_slowed` runs whenever proposals wait because of set_rate().
  Proposer(Driver& driver, const Applier& applier, io::Callback on_slowed);

  Proposals& proposals() { return proposals_; }
  const Proposals& proposals() const { return proposals_; }

  // As in Replica.
  base::Status gate() const { return gate(driver_.options.unapplied_entries_max, false); }
  base::Status gate_for(std::uint64_t connection) const { return gate(proposals_.places_open_to(connection), false); }
  base::Status propose(std::string_view command, std::string_view user, std::uint64_t auth_revision, Proposal& proposal);

  // --- proposals of other members ---
  // If not, the proposal is dropped, as if the network had lost it.
  bool has_room_for_forwarded() const { return gate(proposals_.places_open_to(0), true).has_value(); }
  // Takes the proposal and returns true if it waits for a group commit. It is then as if it were still in the network, so a change of
  // leader needs no special case.
  bool hold(base::MemberId from, raft::ForwardedProposal& proposal);
  bool is_holding_full_batch() const { return group_commit_.is_full(held_load()); }
  Forwards take_held() { return std::exchange(held_, {}); }
  // Returns true if Raft should get the proposal now; it is then validated. Otherwise it waits here.
  bool prepare(base::MemberId from, raft::ForwardedProposal& proposal);
  // Raft has refused it. Its sender never repeats a proposal, so it waits like the leader's own.
  void requeue(const raft::ForwardedProposal& proposal) { proposals_.add(proposal); }
  // A fenced member appends nothing. The next leader validates the proposal.
  void on_forwarded_when_fenced(const raft::ForwardedProposal& proposal);

  // --- at the end of each turn ---
  // Whether all proposals wait for a group commit. If so, a later turn is certain.
  bool waits_for_group_commit();
  // Gives the queue to Raft, as far as that takes it.
  void flush();
  // Call it when entries have been applied.
  void on_applied();

  // Call it after each step of Raft.
  void note_role();
  // Call these at the start and the end of each tick. The second returns true if proposals that were passed on have expired.
  void begin_tick();
  bool end_tick() { return proposals_.tick(2 * driver_.options.election_ticks); }
  // Limits how fast the log grows, for a lagging follower; nullopt lifts the limit.
  void set_rate(const std::optional<Rate>& rate) { limiter_.set(rate, driver_.world.clock.now()); }
  bool is_throttled() const { return limiter_.rate().has_value(); }

  // Ends the waits for a group commit and for the rate.
  void stop();
  // Requires: the replica is running.
  void check_invariants() const;

 private:
  base::Status gate(std::uint64_t unapplied_entries_max, bool is_forwarded) const;
  GroupCommit::Load held_load() const;
  bool pass_on(const raft::ForwardedProposal& proposal);
  bool slow_down(const raft::ForwardedProposal& proposal);
  Rate take_allowance();
  bool propose_queued(const Rate& allowance);
  void evaluate_queued();

  Driver& driver_;
  const Applier& applier_;
  const io::Callback on_slowed_;
  Proposals proposals_{driver_.options.unapplied_entries_max, driver_.options.abandoned_proposals};
  std::optional<Evaluation> evaluation_;  // if the state machine has an Evaluator
  RateLimiter limiter_;
  GroupCommit group_commit_{
      {driver_.options.group_commit_interval, driver_.options.group_commit_entries, driver_.options.group_commit_bytes}};
  Forwards held_;
  base::Term led_term_;      // the last one in which this process has led
  bool is_refused_ = false;  // Raft takes no proposals now; the next tick tries again
  io::Timer rate_timer_{[this] { driver_.wake(); }};
  io::Timer group_commit_timer_{[this] { driver_.wake(); }};
};

}  // namespace replica
