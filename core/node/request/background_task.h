// core/node/request/background_task.h: the interface of a member's background work, which runs while its replica runs.
//
// server/running_member.cc creates the node's tasks, and the application creates its own.
#pragma once

#include "core/base/ids.h"

namespace node::inline lockstep_internal {

class BackgroundTask {
 public:
  virtual ~BackgroundTask() = default;

  // Called once, before all other methods, when the replica runs and no client is served yet.
  virtual void start() {}
  // The leader has changed; MemberId::none means that there is none. May be called from within a call into the replica.
  virtual void on_leader(base::MemberId /*leader*/) {}
  // The cluster configuration has changed, or was applied. Called on a separate turn.
  virtual void on_group() {}
  // The task must not start any more work. May be called twice.
  virtual void stop() {}
};

}  // namespace node
