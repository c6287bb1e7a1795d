// core/replica/outgoing_snapshots.h: the snapshots that this member, who leads, has on their way to others.
//
// Raft asks for one when the log no longer has what a member needs, and hears of every one that it is over: at once when it has
// arrived, some ticks later when it did not come to anything: the more there were in a row, the later, for the member may be busy for long
// with the one that it has. Then raft looks again at what the member needs.
//
// A member that has got one needs the log behind it as well. Until it has caught up it stays here as a recipient (lagging_follower.h).
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/raft/raft.h"
#include "core/replica/lagging_follower.h"
#include "core/replica/state_machine.h"
#include "core/replica/transport.h"
#include "io/world.h"

namespace replica::inline lockstep_internal {

class OutgoingSnapshots {
 public:
  // `transport` may be null where there is nobody to send to. At most `count_max` are being read at a time: what was sent whole takes no
  // place while the other side installs it.
  OutgoingSnapshots(const io::World& world, StateMachine& machine, Transport* transport, std::size_t count_max);

  // Raft wants `to` to have one. An error is the disk's: the member must stop.
  base::Status begin(base::MemberId to, const raft::Raft& raft);
  // How the transport says that one ended. True: it has arrived, and raft wants to know. An error as above.
  base::Result<bool> on_over(base::MemberId to, const base::Status& status);
  // Once a tick: who did not get one, and may be tried again.
  std::vector<base::MemberId> take_failed();
  // Only a leader sends them, and only to members of its group. A fenced one sends none.
  void cancel_needless(const raft::Raft& raft, bool is_fenced = false);

  // Once a tick: how far they are. Who has caught up is none any more.
  void look(const raft::Raft& raft);
  // Those who are getting one, and those who have got one and not caught up.
  const std::map<base::MemberId, LaggingFollower>& recipients() const { return recipients_; }
  // The log is needed from behind this on.
  std::optional<base::LogIndex> oldest() const;
  // What it had up to there is gone all the same: what they are getting will not be enough.
  void on_log_cut(base::LogIndex lost_through);

  // How fast the log may grow, so that it lasts for all of them. None: as fast as anybody likes.
  std::optional<Rate> pace(base::LogIndex last, const WalSpace& room);
  // Proposals wait for that. The operator hears of it once for each of them, and again when it is over.
  void on_slowed();

 private:
  using LaggingFollowers = std::map<base::MemberId, LaggingFollower>;
  struct Failures {
    std::uint32_t count = 0;       // in a row
    std::uint32_t ticks_left = 0;  // until raft hears of the last one; 0: it has
  };
  LaggingFollowers::iterator forget(LaggingFollowers::iterator recipient, std::string_view why);

  const io::World& world_;
  StateMachine& machine_;
  Transport* const transport_;
  const std::size_t count_max_;
  std::set<base::MemberId> sent_;                  // they have one on its way
  LaggingFollowers recipients_;
  base::MemberId slowest_;                 // of these: it sets the pace
  std::set<base::MemberId> slowed_for_;    // of these: the operator was told
  std::shared_ptr<std::size_t> open_ = std::make_shared<std::size_t>(0);  // sources that are not read to their end; they may outlive this
  std::map<base::MemberId, Failures> failures_;
};

}  // namespace replica
