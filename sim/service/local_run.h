// sim/service/local_run.h: runs a workload's lines on the reference alone, without a cluster and without faults.
//
// A call takes no time, unless it waits. Actions of different clients interleave while they sleep or wait.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "sim/service/action_run.h"
#include "sim/service/line.h"
#include "sim/service/reference.h"
#include "sim/service/workload.h"
#include "sim/verdict.h"

namespace sim::service {

class LocalRun {
 public:
  // `workload` outlives it. With `is_upgrading`, the run has the service's previous version until a call needs the new one.
  LocalRun(const Workload& workload, bool is_upgrading);

  // Runs the action until it ends, sleeps or waits. If the client's previous action has not ended, time passes until it has.
  void start(std::uint32_t client, Line line);
  // Timers fire at their deadlines. With `are_timers_late` they fire only during the next advance, as after a change of leader.
  void advance(base::Duration time, bool are_timers_late);
  // Lets all actions end, and checks the liveness conditions.
  void finish();

  const Verdict& verdict() const { return findings_.verdict(); }
  // One line for each call and timer so far.
  const std::string& history() const { return history_; }

 private:
  struct Client {
    ClientMemory memory;
    std::unique_ptr<ActionRun> run;  // null: idle
    std::optional<Call> waiting;
    std::string condition;  // of `waiting`; empty once it is notified
    lockstep::Time wakes_at;
  };

  void go_on(Client& client);
  bool attempt(Client& client, const Call& call);
  void notify(const std::vector<std::string>& conditions);
  void run_notified();
  void run_until(lockstep::Time end, bool are_timers_late);
  void set_time(lockstep::Time now);
  void note(const std::string& text);

  const Workload& workload_;
  Findings findings_;
  Counts counts_;
  Reference reference_{workload_, findings_, counts_};
  std::map<std::uint32_t, Client> clients_;
  std::uint32_t run_count_ = 0;
  std::string history_;
};

}  // namespace sim::service
