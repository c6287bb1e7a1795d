// core/replica/proposals.h: the commands that wait here: for a leader that takes them, and their proposers for an answer.
//
// A command that is queued leaves with all others of its turn, as soon as there is a leader. Its proposer is found again by the request
// id when the command is applied, whoever led it through.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/raft/message.h"
#include "core/raft/raft.h"
#include "core/replica/proposal_quota.h"

namespace replica::inline lockstep_internal {

// How the replica finds who waits for a command.
class ProposalTicket {
 public:
  ProposalTicket() = default;
  ProposalTicket(const ProposalTicket&) = delete;
  ProposalTicket& operator=(const ProposalTicket&) = delete;

 private:
  friend class Proposals;
  std::uint64_t request_id_ = 0;  // 0: not waiting
  std::uint64_t connection_ = 0;  // whose place it holds
};

// A pending command, which its proposer embeds. After a successful Replica::propose(), the replica calls at most one of these functions,
// at the end of this turn or later, unless Replica::abandon() came first. It calls neither if a leader loses the command, so every
// proposer needs a timeout, or must give up when the leader changes.
class Proposal : public ProposalTicket {
 public:
  virtual void on_applied(std::string response) = 0;
  // not_leader: certainly without effect. outcome_unknown: perhaps it takes effect later.
  virtual void on_refused(const base::Error& error) = 0;
  // The connection whose quota it counts against (proposal_quota.h); 0: none.
  virtual std::uint64_t connection() const { return 0; }

 protected:
  ~Proposal() = default;
};

class Proposals {
 public:
  Proposals(std::uint64_t places, std::uint64_t abandoned_max) : abandoned_max_(abandoned_max), places_(places) {}

  struct Batch {
    raft::Propose propose;
    std::size_t queued_count = 0;  // from the head of the queue on, abandoned ones included
    std::uint64_t size_bytes = 0;
  };

  // Once, before anything else. Two incarnations must not share request ids: an old entry would answer a new request.
  void begin(std::uint64_t draw) { next_request_id_ = draw | 1U; }

  // Requires: `proposal` does not wait. `command` is copied.
  void add(std::string_view command, std::string_view user, std::uint64_t auth_revision, Proposal& proposal);
  void abandon(Proposal& proposal);
  Proposal* find(std::uint64_t request_id) const;  // null: nobody waits here
  // All who wait hear it, and nothing waits any more.
  void refuse_all(const base::Error& error);

  bool is_queue_empty() const { return queued_.empty(); }
  // Of one command at least, unless only abandoned ones are left.
  Batch next_batch(std::uint64_t bytes_max, std::uint64_t entries_max = std::numeric_limits<std::uint64_t>::max()) const;
  // Raft has taken it.
  void drop(const Batch& batch);
  // Shows the queued records to `choose` in order, which must not call this class. It skips those that are held, until release_held().
  enum class Choice : std::uint8_t { take, hold, stop };
  void offer(const std::function<Choice(std::string_view record)>& choose);
  void release_held() { held_through_ = 0; }
  bool has_held() const { return !queued_.empty() && queued_.front().request_id <= held_through_; }
  bool are_all_held() const { return queued_.empty() || queued_.back().request_id <= held_through_; }

  // Commands of others, which wait here among those of this member, who leads: their proposers wait elsewhere.
  void add(const raft::ForwardedProposal& proposal);
  // This member leads no more: they wait for the next leader, as those below do.
  void pass_on_forwarded();

  // Commands of others, for the next leader: what was sent to this member while it led and handed over. Whoever waits for them has a
  // limit of its own, so they are kept for `ticks_max` and no longer.
  void add_passed_on(const raft::ForwardedProposal& proposal);
  bool has_passed_on() const { return !passed_on_.items.empty(); }
  raft::Propose take_passed_on();
  bool tick(std::uint32_t ticks_max);  // true: there were some, and their time is over

  // So many entries may wait to be applied before another proposal of this connection is refused.
  std::uint64_t places_open_to(std::uint64_t connection) const { return places_.open_to(connection); }

  // Of all that is here.
  std::size_t waiting_count() const { return waiting_.size(); }
  std::uint64_t entry_count() const { return queued_count_ + passed_on_.items.size(); }
  std::uint64_t size_bytes() const { return queued_bytes_ + passed_on_bytes_; }
  // The part of that which other members have forwarded to this leader.
  std::uint64_t forwarded_count() const { return forwarded_count_; }
  std::uint64_t forwarded_bytes() const { return forwarded_bytes_; }

 private:
  struct QueuedCommand {
    std::uint64_t request_id = 0;
    std::shared_ptr<const std::string> record;  // null: abandoned
    bool is_forwarded = false;
  };

  void forget(Proposal& proposal);  // nobody waits for it here
  void forget_abandoned();
  void release(QueuedCommand& command);  // frees its record; the caller removes it from the queue

  const std::uint64_t abandoned_max_;
  std::uint64_t next_request_id_ = 0;
  std::map<std::uint64_t, Proposal*> waiting_;  // by request id
  ProposalQuota places_;                               // of those
  std::vector<QueuedCommand> queued_;           // by request id: of this turn, or until there is a leader that takes them
  std::uint64_t queued_count_ = 0;              // of those that are not abandoned
  std::uint64_t queued_bytes_ = 0;              // of their records
  std::uint64_t held_through_ = 0;              // the request id of the last one that is held; so are all before it
  std::uint64_t forwarded_count_ = 0;
  std::uint64_t forwarded_bytes_ = 0;
  raft::Propose passed_on_;
  std::uint64_t passed_on_bytes_ = 0;
  std::uint32_t passed_on_ticks_ = 0;           // since the first of them came
};

}  // namespace replica
