// apps/lib/hosting/daemon/owner.h: what surrounds a member. That is a process of its own, or another program (embedded/).
#pragma once

#include "io/real/guest.h"

namespace hosting::inline lockstep_internal {

class Daemon;

// The loop's thread calls these functions. Self-repair and renewals repeat the sequence, each time with a new daemon.
class Owner {
 public:
  // Null if the member may change its process.
  virtual const io::real::Guest* guest() const { return nullptr; }

  // The member starts next. The daemon and its world live until on_ended() has returned.
  virtual void on_starting(Daemon& daemon) = 0;
  virtual void on_turn_over(Daemon& daemon) = 0;
  virtual void on_ready() = 0;
  // The loop has had its last turn.
  virtual void on_ended(Daemon& daemon) = 0;
  // The daemon has stopped for a renewal, and is destroyed. If this returns, the member starts again in this process.
  virtual void renew() {}

 protected:
  ~Owner() = default;
};

}  // namespace hosting
