// sim/service/oracles/oracle.h: checks a service's calls and timers against the reference (reference.h), which applies the committed log.
//
// Under `linearizability`:
//   - The response to a write is that of its own execution in the log, after the call began.
//   - The response to a read is the reference's at some moment during the call.
//   - The response to a stale read is the reference's at some moment that is not before the client's earlier responses.
//   - A call fails exactly if the service's authenticator rejects it, and it is then not executed.
//   - An error of the framework is one that the run's faults can explain.
// Under `store`:
//   - The first member that applies an entry changes the rows that the reference changes.
// Under `retries`:
//   - A call is executed at most once. One with an idempotency key may be executed again only if an attempt arrives after half of the key's
//     lifetime, however long a member or the log then holds it.
// Under `timers`:
//   - A timer's duration has passed in true time before it fires, apart from the drift of the members' clocks.
//   - After the faults, timers fire on time.
// Under `waiting calls`:
//   - After the faults, a call does not go on waiting while its handler would succeed, and a call that never waits gets a response.
//
// It also owns the oracles of streams, outboxes, waits and kept work.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "core/base/log_entry.h"
#include "core/node/level.h"
#include "core/rpc/status.h"
#include "sim/node/sizes/sizes.h"
#include "sim/plan/plan.h"
#include "sim/service/model/call.h"
#include "sim/service/model/past_states.h"
#include "sim/service/model/reference.h"
#include "sim/service/model/replay.h"
#include "sim/service/model/rows.h"
#include "sim/service/model/workload.h"
#include "sim/service/oracles/limit_oracle.h"
#include "sim/service/oracles/outbox_oracle.h"
#include "sim/service/oracles/stream_oracle.h"
#include "sim/service/oracles/wait_oracle.h"
#include "sim/service/oracles/work_oracle.h"
#include "sim/system_under_test.h"
#include "sim/verdict.h"

namespace sim::service::inline lockstep_internal {

// Whether the plan has a fault that leaves a disk without space.
bool may_fill_disks(const Plan& plan);

// Every `now` is the true time.
class ServiceOracle {
 public:
  static constexpr std::string_view kLinearizability = "linearizability";
  static constexpr std::string_view kRetries = "retries";
  static constexpr std::string_view kTimers = "timers";
  // What one of these oracles, the reference's or the actions' guarantees; empty for another name.
  static std::string_view promise(std::string_view oracle);

  // A real cluster delivers its outbox requests to the real outside systems, which the oracle does not see.
  enum class Members : bool { simulated, real };

  // All references outlive it.
  ServiceOracle(const Plan& plan, const Workload& workload, Findings& findings, Members members = Members::simulated)
      : plan_(plan),
        definition_(workload.definition()),
        findings_(findings),
        is_simulated_(members == Members::simulated),
        reference_(workload, is_simulated_ ? std::optional(plan.seed) : std::nullopt, findings, counts_),
        work_(workload, replay_, findings) {
    const std::uint64_t newest = node::to_number(node::newest_level());
    if (size_or(plan, kOldLevelSize, newest) == newest) work_.expect_newest_level();
  }

  // Passes the service's steps and the faults of its outside systems to a report.
  void report_to(OperationListener& listener);
  void on_outside_fault(const std::string& what);

  void on_committed(const base::Entry& entry, base::Duration now);
  // The first member has applied this entry, with these changes.
  void on_first_applied(base::LogIndex index, const Changes& changes);
  WaitOracle& waits() { return waits_; }
  LimitOracle& limits() { return limits_; }
  // The last entry that every member must have applied by now.
  base::LogIndex settled_index() const { return settled_index_; }
  std::size_t request_bytes_max() const { return request_bytes_max_; }
  // A client makes one call at a time.
  void on_called(OperationName name, const Call& call, base::Duration now);
  // Whether the client's call waits for an index, whose fill waits for space.
  bool waits_for_space(std::uint32_t client);
  // Whether the entries so far justify this end of the client's call.
  bool explains(std::uint32_t client, const rpc::Status& status, const std::string& response) const;
  // Returns false if the call's outcome is unknown.
  bool on_ended(std::uint32_t client, const rpc::Status& status, const std::string& response, base::Duration now);
  // The client's process has ended, perhaps during a call.
  void on_client_gone(std::uint32_t client, base::Duration now);
  // Returns false if the error is one that faults can cause.
  bool on_stream_ended(StreamOracle::Id id, const Call& call, const rpc::Status& status);
  StreamOracle& streams() { return streams_; }
  // A member calls an outbox's delivery function. With `reaches_fake`, the request arrives at the outside system.
  lockstep::Result<std::string> on_delivery(const std::string& outbox, std::string_view request, const lockstep::Delivery& delivery,
                                            bool reaches_fake, base::Duration now);
  // The member's process starts.
  void on_member_started(std::uint32_t member);
  // A fault has its effect now, perhaps in the recovery phase. The time limits count from here.
  void on_late_fault(base::Duration now);
  void at_end(base::Duration now);

  const Definition& definition() const { return definition_; }
  // Returns the entries from index 1 on.
  const std::vector<base::Entry>& entries() const { return entries_; }
  const Replay& replay() const { return replay_; }
  const Tables& tables() const { return reference_.tables(); }
  // The rows of all tables after that entry. nullopt if it is not committed.
  std::optional<Tables> rows_at(base::LogIndex applied) const;
  // Returns null if the entry is not committed.
  const Replay::Effect* effect_of(base::LogIndex index) const;
  // Requires: the entry is committed.
  std::uint32_t version_at(base::LogIndex applied) const { return log_.at(applied.value() - 1).version; }
  // The call that the entry executed, or an equal one.
  std::optional<OperationName> asked_by(base::LogIndex index) const;
  Counts& counts() { return counts_; }
  const Counts& counts() const { return counts_; }

 private:
  struct OpenCall {
    OperationName name;
    Call call;
    base::Duration began{};
    base::LogIndex committed_before;
    std::uint32_t version_before = 0;
    std::set<Answer> readable = {};                  // for a read, the reference's responses so far
    std::optional<base::Duration> ready_since = {};  // for a call that may wait: since then, its handler would not have waited
    bool is_orphaned = false;                        // its member has restarted, and after a power loss the client may never learn that
  };
  // Entries do not name their calls, so the oracle matches them among the writes that have the same method, request, caller and key.
  using WriteKey = std::tuple<std::string, std::string, std::string, std::string>;
  struct EqualWrites {
    std::multiset<base::Duration> began;         // the start times of the calls that have no response
    std::map<base::LogIndex, Answer> unclaimed;  // executions that no response has matched; never more than `began`
    base::LogIndex without_session;              // the last entry that met an expired session
    OperationName newest;
    std::optional<base::Duration> key_called_at;  // the time of the first call with this idempotency key
    base::Duration key_sent_until{};              // the end of the last such call
    bool has_used_key = false;
  };
  struct Committed {
    Replay::Effect effect;
    base::Duration appended_after{};  // a lower limit, from the calls in the log so far
    base::Duration at{};
    std::optional<OperationName> asked_by = {};
    Reference::Settled settled = {};
    std::uint32_t version = 0;
  };
  struct LateFinding {
    std::string_view oracle;
    std::string message;
    Subject subject;
  };

  static WriteKey key_of(const Call& call);
  void note_reference(OpenCall& open, base::Duration now);
  bool is_unknown(const OpenCall& open, const rpc::Status& status) const;
  std::optional<base::LogIndex> find_execution(const OpenCall& open, const Answer& answer) const;
  void check_rejection(OperationName name, const Call& call, const rpc::Status& status);
  void check_stale_read(const OpenCall& open, const Answer& answer);
  void note_seen(const OpenCall& open, base::LogIndex index);
  void check_write(const OpenCall& open, const Answer& answer);
  void check_key_use(Committed& committed, base::LogIndex index);
  bool may_arrive_late(const Call& call, const EqualWrites& writes, base::Duration now) const;
  void check_not_early(const Replay::Timer& timer, base::Duration now);
  void check_progress(base::Duration now);
  void report_waits(base::Duration now);
  std::optional<base::Duration> wait_limit(const Call& call) const;
  void end_call(std::uint32_t client, base::Duration now);
  void reject(const OpenCall& open, const std::string& what, base::LogIndex index = {});

  const Plan& plan_;
  const Definition& definition_;
  Findings& findings_;
  const bool is_simulated_;
  Counts counts_;
  Reference reference_;
  Replay replay_{definition_, reference_, may_fill_disks(plan_)};
  WorkOracle work_;
  LimitOracle limits_{plan_, definition_, findings_, counts_};
  WaitOracle waits_{plan_, replay_, findings_, counts_};
  std::vector<base::Entry> entries_;
  Tables applied_rows_;  // after the last entry that any member has applied
  PastStates states_;
  StreamOracle streams_{definition_, reference_, states_, findings_, counts_};
  OutboxOracle outboxes_{definition_, findings_};
  std::map<std::uint32_t, PastState> seen_;  // by client: the earliest state that can have given its last response
  std::vector<Committed> log_;               // from index 1
  std::map<std::uint32_t, OpenCall> calls_;  // by client
  std::map<WriteKey, EqualWrites> writes_;
  OperationListener* listener_ = nullptr;
  bool had_corrupt_alarm_ = false;
  std::set<std::string> ever_disabled_;               // handlers
  base::Duration faults_until_ = plan_.faults_until;  // or the last late fault or moment with the CORRUPT alarm
  base::Duration full_until_{};                       // the last moment at which work may have waited for space
  base::LogIndex settled_index_;
  std::size_t request_bytes_max_ = 0;
  // It is reported at the end, because a wrong response or a difference between members says more about the cause.
  std::optional<LateFinding> wrong_entry_;
  std::optional<LateFinding> stall_;  // reported at the end, when the engine knows whether the cluster had to recover
};

}  // namespace sim::service
