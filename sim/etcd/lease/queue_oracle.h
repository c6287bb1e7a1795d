// sim/etcd/lease/queue_oracle.h: checks responses of the Lock and Election services against the log, at the revision that they name.
//
// Both services queue a client with the key `name/<lease>`, and the oldest key is first (docs/etcd/locks.md). lock_oracle.h checks who
// holds a lock in true time.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/api/election.pb.h"
#include "core/api/lock.pb.h"
#include "core/rpc/status.h"
#include "sim/etcd/kv/kv_oracle.h"
#include "sim/etcd/model/commit_times.h"
#include "sim/verdict.h"

namespace sim::etcd::inline lockstep_internal {

class QueueOracle {
 public:
  static constexpr std::string_view kName = "lines";
  // `log` must have replayed every committed entry. Both references must outlive the oracle.
  QueueOracle(const KvOracle& log, Findings& findings) : log_(log), findings_(findings) {}

  // The state that is recorded when a request is sent.
  struct Question {
    OperationName by;
    std::int64_t floor = 0;  // the newest revision that any client had seen
  };
  Question ask(const OperationName& by) const { return {by, log_.revealed_revision()}; }

  void on_locked(const Question& question, std::string_view name, std::int64_t lease, const v3lockpb::LockResponse& response);
  void on_unlocked(const Question& question, const std::string& key, const v3lockpb::UnlockResponse& response);
  void on_elected(const Question& question, std::string_view name, std::int64_t lease, const v3electionpb::CampaignResponse& response);
  // Checks a Leader response, or the first message of Observe.
  void on_led(const Question& question, std::string_view name, const v3electionpb::LeaderResponse& response);
  // Checks a later message of Observe. Its header may name a revision at which that leader is already gone.
  void on_led_next(const Question& question, std::string_view name, const v3electionpb::LeaderResponse& before,
                   const v3electionpb::LeaderResponse& response);
  void on_proclaimed(const Question& question, const v3electionpb::ProclaimRequest& request,
                     const v3electionpb::ProclaimResponse& response);
  void on_resigned(const Question& question, const v3electionpb::LeaderKey& leader, const v3electionpb::ResignResponse& response);
  // These check errors. `name` is the election whose leader was requested, and `leader` is the key that proclaimed.
  void on_no_leader(const Question& question, std::string_view name);
  void on_not_leader(const Question& question, const v3electionpb::LeaderKey& leader);

  // These say since when a response has been due, in true time. The clients report their waits from then on (lock_attempt.h).
  void on_committed(base::Duration now) { commit_times_.note(log_.model().revision(), now); }
  struct Place {
    bool is_queued = false;                     // the key was created
    bool has_waited = false;                    // behind an older key
    std::optional<base::Duration> first_since;  // since when no older key has existed
  };
  Place place_of(const Question& question, std::string_view name, const std::string& key) const;
  // Since when the election has had its present leader and value. Returns nullopt if it has no leader, or if that is what `known` says.
  std::optional<base::Duration> news_since(const Question& question, std::string_view name, const mvccpb::KeyValue& known) const;

  std::uint64_t woken() const { return woken_; }  // clients that a service made first after they had waited
  std::uint64_t count() const { return count_; }  // responses checked

 private:
  // Reports a revision that does not exist, or that is older than one that a client had seen before the request.
  bool is_revision(const Question& question, std::int64_t revision, std::string_view what);
  const ModelKeyValue* oldest(std::string_view name, std::int64_t revision) const;  // null: the queue is empty
  // Whether the predicate holds at some revision since the request.
  bool was_so(const Question& question, const std::function<bool(std::int64_t revision)>& is_so) const;
  void report_violation(const Question& question, const std::string& what);

  const KvOracle& log_;
  Findings& findings_;
  CommitTimes commit_times_;
  std::uint64_t count_ = 0;
  std::uint64_t woken_ = 0;
};

}  // namespace sim::etcd
