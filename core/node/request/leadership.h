// core/node/request/leadership.h: the current leader, when it was elected, and the requests that wait for a new leader.
#pragma once

#include "core/base/ids.h"
#include "core/base/intrusive_list.h"
#include "core/base/time.h"

namespace node::inline lockstep_internal {

// To stop waiting: LeaderWait::unlink().
class LeaderWait : public base::ListNode<LeaderWait> {
 public:
  // Somebody leads who did not before; no longer waiting when called.
  virtual void on_new_leader(base::MemberId leader) = 0;

 protected:
  ~LeaderWait() = default;
};

class Leadership {
 public:
  base::MemberId leader() const { return leader_; }  // none while unknown

  // How often another one than before came to lead, the first included.
  std::uint64_t changes() const { return changes_; }

  void on_leader(base::MemberId leader, base::Instant now);
  void wait(LeaderWait& waiting) { waiting_.push_back(waiting); }

  // A request that began then may have been lost with the leader before this one: it began within two election timeouts before this
  // member saw a new leader (behaviour reference §1.2, TimeoutDueToLeaderFail).
  bool may_have_lost(base::Instant began, base::Duration election_timeout) const;

 private:
  base::MemberId leader_;
  base::MemberId last_leader_;  // that was known
  std::uint64_t changes_ = 0;
  base::Instant elected_at_;  // of the last leader that was seen
  bool has_seen_one_ = false;
  base::IntrusiveList<LeaderWait> waiting_;
};

}  // namespace node
