// sim/service/model/local_run.h: runs a workload's lines on the reference alone, without a cluster and without faults.
//
// A call takes no time, unless it waits. Actions of different clients interleave while they sleep or wait, and so do the steps of tasks and
// the deliveries of outboxes. The first response to some requests is lost. Cursors are read on after their actions have ended.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "sim/service/model/action_run.h"
#include "sim/service/model/line.h"
#include "sim/service/model/reference.h"
#include "sim/service/model/stream_check.h"
#include "sim/service/model/workload.h"
#include "sim/verdict.h"

namespace sim::service::inline lockstep_internal {

class LocalRun {
 public:
  // `workload` outlives it. With `is_upgrading`, the run has the service's previous version until a call needs the new one.
  LocalRun(const Workload& workload, bool is_upgrading, std::uint64_t seed = 0);

  // Runs the action until it ends, sleeps or waits. If the client's previous action has not ended, time passes until it has.
  void start(std::uint32_t client, Line line);
  // Timers fire at their deadlines. With `are_timers_late` they fire only during the next advance, as after a change of leader, and tasks
  // and outboxes rest too.
  void advance(base::Duration time, bool are_timers_late);
  // Lets all actions end, and checks the liveness conditions.
  void finish();

  const Verdict& verdict() const { return findings_.verdict(); }
  const Counts& counts() const { return counts_; }
  // One line for each call, timer and delivery so far, and one for the rows that it has changed.
  const std::string& history() const { return history_; }

 private:
  struct Client {
    ClientMemory memory;
    std::unique_ptr<ActionRun> run;                // null: idle
    std::map<std::uint32_t, StreamCheck> streams;  // the streams of the running action
    std::optional<Call> waiting;
    std::string condition;  // what `waiting` waits for; empty: any change wakes it
    bool is_notified = false;
    lockstep::Time wakes_at;
  };

  void continue_action(Client& client);
  void end_action(Client& client);
  bool attempt(Client& client, const Call& call);
  Execution read(StreamCheck& stream);
  void follow_cursors();
  void reach_version(std::uint32_t version);
  void notify(const Execution& execution);
  void run_notified();
  void run_until(lockstep::Time end, bool are_timers_late);
  bool run_background(lockstep::Time until);
  void deliver(const Reference::Request& request);
  void set_time(lockstep::Time now);
  void add_to_history(const std::string& text);

  const Workload& workload_;
  const std::uint64_t seed_;
  Findings findings_;
  Counts counts_;
  Reference reference_{workload_, seed_, findings_, counts_};
  std::uint32_t version_ = 0;
  std::map<std::uint32_t, Client> clients_;
  std::list<StreamCheck> cursors_;  // whose actions have ended
  std::uint32_t run_count_ = 0;
  std::string history_;
};

}  // namespace sim::service
