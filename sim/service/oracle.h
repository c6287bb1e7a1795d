// sim/service/oracle.h: checks the calls and timers of a service against its model, which applies the committed log.
//
// Under the workload's name:
//   - The response to a write is that of its own execution in the log, after the call began. A call is executed at most once.
//   - The response to a read is the model's at some moment during the call.
//   - An error of the framework is one that the run's faults can explain.
// Under `timers`:
//   - A timer's duration has passed in true time before it fires, apart from the drift of the members' clocks.
//   - After the faults, timers fire on time.
// Under `waiting calls`:
//   - After the faults, a call does not go on waiting while its handler would succeed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/log_entry.h"
#include "core/rpc/status.h"
#include "sim/plan/plan.h"
#include "sim/service/call.h"
#include "sim/service/replay.h"
#include "sim/service/scenario.h"
#include "sim/verdict.h"

namespace sim::service {

// Every `now` is the true time.
class ServiceOracle {
 public:
  static constexpr std::string_view kTimers = "timers";
  static constexpr std::string_view kWaitingCalls = "waiting calls";

  // All references outlive it.
  ServiceOracle(const Plan& plan, const Workload& workload, const lockstep::detail::Definition& definition, Findings& findings)
      : plan_(plan), workload_(workload), definition_(definition), findings_(findings), replay_(definition, workload.make_model()) {}

  void on_committed(const base::Entry& entry, base::Duration now);
  // A client makes one call at a time.
  void on_called(OperationName name, const Call& call, base::Duration now);
  // Returns false if the call's outcome is unknown.
  bool on_ended(std::uint32_t client, const rpc::Status& status, const std::string& response, base::Duration now);
  // The client's process has ended, perhaps during a call.
  void on_client_gone(std::uint32_t client) { calls_.erase(client); }
  // The member's process starts.
  void on_member_started(std::uint32_t member);
  void at_end(base::Duration now);

  // nullopt if the entry is not committed.
  std::optional<Rows> rows_at(base::LogIndex applied) const;
  const std::map<std::string, std::uint64_t>& counts() const { return counts_; }

 private:
  struct OpenCall {
    OperationName name;
    Call call;
    base::Duration began{};
    base::LogIndex committed_before;
    std::set<Answer> readable = {};                  // of a read: the model's answers so far
    std::optional<base::Duration> ready_since = {};  // of a call that may wait: its handler would not have waited since then
    bool is_orphaned = false;                        // its member has restarted, and after a power loss the client may never learn that
  };
  // Entries do not name their calls, so the oracle matches them among the writes that have the same method and request.
  struct EqualWrites {
    std::multiset<base::Duration> began;         // of the calls that have no response
    std::map<base::LogIndex, Answer> unclaimed;  // executions that no response has matched; never more than `began`
    base::LogIndex without_session;              // the last entry that met an expired session
  };
  struct Committed {
    base::Entry entry;
    base::Duration appended_after{};  // a lower limit, from the calls in the log so far
    base::Duration at{};
  };
  struct Stall {
    std::string_view oracle;
    std::string message;
    Subject subject;
  };

  EqualWrites& writes_like(const Call& call);
  void note_model(OpenCall& open, base::Duration now) const;
  bool is_unknown(const OpenCall& open, const rpc::Status& status);
  void check_write(const OpenCall& open, const Answer& answer);
  void check_not_early(const Replay::Timer& timer, base::Duration now);
  void check_progress(base::Duration now);
  std::optional<base::Duration> wait_limit(const Call& call) const;
  void reject(const OpenCall& open, const std::string& what, base::LogIndex index = {});

  const Plan& plan_;
  const Workload& workload_;
  const lockstep::detail::Definition& definition_;
  Findings& findings_;
  Replay replay_;
  std::vector<Committed> log_;               // from index 1
  std::map<std::uint32_t, OpenCall> calls_;  // by client
  std::map<std::pair<std::string, std::string>, EqualWrites> writes_;
  std::optional<Stall> stall_;  // reported at the end, when the engine knows whether the cluster had to recover
  std::map<std::string, std::uint64_t> counts_;
};

}  // namespace sim::service
