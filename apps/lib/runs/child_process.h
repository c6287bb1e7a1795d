// apps/lib/runs/child_process.h: a forked process that simulates, and the watchdog that ends it if it hangs.
//
// The code under test may abort, loop or block, and the parent must outlive all three. A child therefore sends its results as lines
// through a pipe, and shows the number of its current turn in shared memory. A child never outlives its parent.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lib/runs/stderr_tap.h"
#include "sim/verdict.h"

namespace runs::inline lockstep_internal {

// The oracle in the verdict of a run that hangs.
inline constexpr std::string_view kHangOracle = "hang";
// The default of --hang-limit. A turn takes milliseconds, and the checks at the end of a run less than a second.
inline constexpr double kHangSeconds = 10;

// The child's side of the connection.
class ParentLink {
 public:
  // Returns the shared variable for sim::RunOptions::turn_begun.
  std::uint64_t* turn_begun() const;
  // Whether the parent has called ask_to_stop().
  bool should_stop() const;
  // From now on the child may take its time, for example to write to a pager.
  void end_watch() const;
  // `line` ends with a newline. It also marks the end of a run for the watchdog.
  void send(std::string_view line) const;

 private:
  friend class ChildProcess;
  struct Shared;
  ParentLink(Shared& shared, int fd) : shared_(shared), fd_(fd) {}

  Shared& shared_;
  const int fd_;
};

class ChildProcess {
 public:
  using Work = std::function<int(const ParentLink&)>;

  // Forks, and calls `work` in the child. The child hangs if one turn uses `hang_seconds` of CPU time or sleeps that long, or if one run
  // uses 30 times as much. Waiting for a busy CPU and being stopped do not count. With 0 the child is not watched.
  ChildProcess(const Work& work, double hang_seconds, Stderr errors);
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;
  // Kills a child that has not ended.
  ~ChildProcess();

  // Reads what the children have written, and ends those that hang. It waits at most a quarter of a second for them.
  static void poll(const std::vector<ChildProcess*>& children);
  void wait_for_end();
  void ask_to_stop();

  // The next complete line, without its newline.
  std::optional<std::string> take_line();
  bool has_ended() const { return status_.has_value(); }
  // What `work` returned; nullopt if the child ended in another way. Requires: has_ended().
  std::optional<int> result() const;
  bool has_exited_with(int code) const;
  // Why `work` did not return. Requires: has_ended().
  sim::Verdict failure() const;
  std::uint64_t last_turn() const;
  // After its end, this includes the children that it has waited for.
  double cpu_seconds() const { return cpu_seconds_; }

 private:
  using Clock = std::chrono::steady_clock;

  void read_lines();
  void watch();
  bool is_sleeping() const;
  void end_as_hung(std::string why);
  void reap();

  const double hang_seconds_;
  ParentLink::Shared* shared_ = nullptr;
  pid_t pid_ = -1;
  int fd_ = -1;  // -1 after the end of the lines
  StderrTap errors_;
  std::string buffered_;
  std::optional<int> status_;  // the status that wait4() returned
  std::string hang_;           // empty unless the watchdog has killed it
  double cpu_seconds_ = 0;

  // What the watchdog saw when it last looked.
  Clock::time_point watched_at_ = Clock::now();
  std::uint64_t turn_ = 0;
  bool has_sent_line_ = false;  // since then
  double cpu_at_turn_ = 0;
  double cpu_at_run_ = 0;
  double sleep_seconds_ = 0;  // in this turn
};

}  // namespace runs
