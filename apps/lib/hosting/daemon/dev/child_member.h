// apps/lib/hosting/daemon/dev/child_member.h: one member of a local cluster, as a child process.
//
//   down -> starting -> ready -> down
//
// Invariant: no child outlives this object, nor its parent, however that dies.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "io/real/descriptor.h"

namespace hosting::inline lockstep_internal {

class ChildMember {
 public:
  // `command` begins with the path of the executable, so a restart runs the newest build.
  ChildMember(std::string name, std::vector<std::string> command) : name_(std::move(name)), command_(std::move(command)) {}
  ChildMember(const ChildMember&) = delete;
  ChildMember& operator=(const ChildMember&) = delete;
  // Kills the process. Each acknowledged write is durable, so a graceful stop would only fill the screen and delay Ctrl-C.
  ~ChildMember();

  // Requires: !is_running().
  base::Status start();
  // Neither of these blocks. The first copies whole lines of the log to stderr, and returns whether there were any.
  bool forward_log();
  // Returns the status of waitpid() once, when the process has ended.
  std::optional<int> poll();

  const std::string& name() const { return name_; }
  pid_t pid() const { return pid_; }
  bool is_running() const { return pid_ > 0; }
  // The current or last process has served clients.
  bool was_ready() const { return was_ready_; }
  // -1 if there is nothing more to read.
  int log_descriptor() const { return log_.get(); }

 private:
  int reap();

  const std::string name_;
  std::vector<std::string> command_;
  pid_t pid_ = 0;
  bool was_ready_ = false;
  io::real::Descriptor log_;
  io::real::Descriptor notifications_;  // the member reports here as it does to systemd
  std::string partial_line_;
};

}  // namespace hosting
