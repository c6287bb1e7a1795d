// sim/etcd/quota/alarm_oracle.h: checks the responses to alarm requests, and that every alarm has a cause.
//
//   - A list names the alarms that were active in the log at some time between request and response.
//   - A member confirms a disarm request only after the log has disarmed the alarm.
//   - Either an operator requested the alarm, or a store reached its quota. In the second case all writes together must be large enough to
//     fill the quota.
//
// kv/kv_oracle.h and lease/lease_oracle.h check that an active alarm blocks writes. The state hashes show that all members have the same
// alarms.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "core/base/log_entry.h"
#include "sim/etcd/kv/kv_oracle.h"
#include "sim/etcd/model/alarm_log.h"
#include "sim/verdict.h"

namespace sim::etcd {

struct AlarmCounts {
  std::uint64_t raised = 0;  // by members
  std::uint64_t ended = 0;
  std::uint64_t listed = 0;
};

class AlarmOracle {
 public:
  static constexpr std::string_view kName = "alarms";
  // `quota_bytes` is the quota of every member; 0 if the run cannot reach it.
  AlarmOracle(const KvOracle& log, std::int64_t quota_bytes, Findings& findings)
      : log_(log), quota_bytes_(quota_bytes), findings_(findings) {}

  // The model has already replayed the entry.
  void on_committed(const base::Entry& entry);

  // The current commit index. An operator records it when it sends a request.
  base::LogIndex committed() const { return committed_; }
  void on_listed(const etcdserverpb::AlarmResponse& answer, base::LogIndex asked_at);
  void on_ended(const ModelAlarm& alarm, const etcdserverpb::AlarmResponse& answer, base::LogIndex asked_at);
  void on_raise(const ModelAlarm& alarm) { asked_for_.insert(alarm); }

  const AlarmCounts& counts() const { return counts_; }

 private:
  void check_reason(const ModelAlarm& alarm);

  const KvOracle& log_;
  const std::int64_t quota_bytes_;
  Findings& findings_;
  base::LogIndex committed_;
  ModelAlarms active_;              // as of the last entry
  ModelAlarms asked_for_;           // by operators
  std::int64_t revision_ = 1;       // the model's revision after the previous entry
  std::int64_t written_bytes_ = 0;  // an upper limit for a store's size if nothing is ever compacted
  AlarmCounts counts_;
};

}  // namespace sim::etcd
