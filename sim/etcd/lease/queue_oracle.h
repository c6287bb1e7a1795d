// sim/etcd/lease/queue_oracle.h: what the services Lock and Election say is as the log has it, at the revision that they name.
//
// Both stand in line with a key `name/<lease>`; whose key is the oldest is first (docs/etcd/locks.md). Who owns a lock in true time is another
// matter (lock_oracle.h).
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "core/api/election.pb.h"
#include "core/api/lock.pb.h"
#include "core/rpc/status.h"
#include "sim/etcd/kv/kv_oracle.h"
#include "sim/verdict.h"

namespace sim::etcd {

class QueueOracle {
 public:
  static constexpr std::string_view kName = "lines";
  // `log` has replayed whatever is committed. Both outlive it.
  QueueOracle(const KvOracle& log, Findings& findings) : log_(log), findings_(findings) {}

  // What a question remembers until its answer comes.
  struct Question {
    OperationName by;
    std::int64_t floor = 0;  // the newest revision that anybody had been shown
  };
  Question ask(const OperationName& by) const { return {by, log_.revealed_revision()}; }

  void on_locked(const Question& question, std::string_view name, std::int64_t lease, const v3lockpb::LockResponse& response);
  void on_unlocked(const Question& question, const std::string& key, const v3lockpb::UnlockResponse& response);
  void on_elected(const Question& question, std::string_view name, std::int64_t lease, const v3electionpb::CampaignResponse& response);
  // Of Leader, and of the first message of Observe.
  void on_led(const Question& question, std::string_view name, const v3electionpb::LeaderResponse& response);
  // Of each later message of Observe. Its header may name a revision at which the leader has gone already.
  void on_led_next(const Question& question, std::string_view name, const v3electionpb::LeaderResponse& before,
                   const v3electionpb::LeaderResponse& response);
  void on_proclaimed(const Question& question, const v3electionpb::ProclaimRequest& request,
                     const v3electionpb::ProclaimResponse& response);
  void on_resigned(const Question& question, const v3electionpb::LeaderKey& leader, const v3electionpb::ResignResponse& response);
  // An error; `leader` is of who proclaimed, and `name` of who asked for one.
  void on_no_leader(const Question& question, std::string_view name);
  void on_not_leader(const Question& question, const v3electionpb::LeaderKey& leader);

  std::uint64_t count() const { return count_; }  // answers judged

 private:
  // Reports if there is no such revision, or if it is older than one that somebody had been shown before the question.
  bool is_revision(const Question& question, std::int64_t revision, std::string_view what);
  const ModelKeyValue* oldest(std::string_view name, std::int64_t revision) const;  // null: nobody stands in line
  // At some revision since the question.
  bool was_so(const Question& question, const std::function<bool(std::int64_t revision)>& is_so) const;
  void accuse(const Question& question, const std::string& what);

  const KvOracle& log_;
  Findings& findings_;
  std::uint64_t count_ = 0;
};

}  // namespace sim::etcd
