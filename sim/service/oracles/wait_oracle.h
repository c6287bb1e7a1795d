// sim/service/oracles/wait_oracle.h: reports how long a service's calls, streams and timers wait for nothing but the cluster.
//
// The oracle `steady progress` decides whether a fault explains the wait (sim/oracles/client_wait.h). This class leaves out the waits that
// the service's own state explains: an alarm, an upgrade with unfinished work, or a handler that needs its operator.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "sim/oracles/client_wait.h"
#include "sim/plan/draft.h"
#include "sim/plan/plan.h"
#include "sim/service/model/replay.h"
#include "sim/service/model/workload.h"
#include "sim/verdict.h"

namespace sim::service::inline lockstep_internal {

class WaitOracle {
 public:
  // A leader fires a timer in the turn after its deadline. One turn may be running then, and each takes up to 10 ms.
  static constexpr base::Duration kTimerLateMax = std::chrono::milliseconds(20);
  // A stream is examined this often, for a message that it has been owed for this long. That exceeds the limit of a wait.
  static constexpr base::Duration kStreamInterval = std::chrono::seconds(1);

  // All references outlive it.
  WaitOracle(const Plan& plan, const Replay& replay, Findings& findings, Counts& counts);
  // Nothing is judged without this.
  void report_to(std::function<void(const ClientWait&)> judge) { judge_ = std::move(judge); }

  // Call it before each entry, and before each of the other functions. Every `now` is the true time.
  void advance(base::Duration now);
  // The replay has applied an entry of this term, after which the cluster's clock shows `cluster_time`.
  void on_applied(base::Term term, const Replay::Effect& effect, lockstep::Time cluster_time);
  // Since then the call's handler would not have waited. `member` is set for a call in that member's process.
  void on_call_waiting(std::uint32_t client, std::optional<std::uint32_t> member, base::Duration since, base::Duration now);
  // Returns the time from which a message counts as owed, or nullopt if it is not time to examine the streams.
  std::optional<base::Duration> take_stream_check(base::Duration now);
  void on_stream_waiting();

 private:
  void report_client_wait(ClientWait wait);

  const Plan& plan_;
  const Replay& replay_;
  Findings& findings_;
  Counts& counts_;
  std::function<void(const ClientWait&)> judge_;
  std::vector<Disturbance> disturbances_;  // of any client
  bool is_busy_ = true;
  base::Duration busy_until_{};  // the last time at which the service's state, or a client's own pause, may have delayed a call
  base::Duration streams_checked_at_{};
  base::Term term_;
  bool has_stamp_ = false;  // an entry of `term_` has advanced the clock
  lockstep::Time cluster_time_;
  lockstep::Time ticker_busy_until_;  // by the cluster's clock: the last tick, the start of the term, or the last busy entry
};

}  // namespace sim::service
