// sim/etcd/quota/alarm_oracle.h: what operators are told of alarms, and where these come from.
//
//   - a list names the alarms that were active, by the log, at some moment between the question and the answer;
//   - whoever ends an alarm is told so only when the log has ended it;
//   - no alarm comes of nothing: a member raises NOSPACE when its store has reached the quota, so all that was ever written has to come to that;
//     or an operator has asked for it.
// That nothing is added while one is active is judged where the additions are (kv/kv_oracle.h, lease/lease_oracle.h), and that all members have
// the same ones by their states.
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
  // `quota_bytes`: of every member; 0: none that could be met.
  AlarmOracle(const KvOracle& log, std::int64_t quota_bytes, Findings& findings)
      : log_(log), quota_bytes_(quota_bytes), findings_(findings) {}

  // The model has replayed the entry before.
  void on_committed(const base::Entry& entry);

  // For an operator who asks now.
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
  std::int64_t revision_ = 1;       // of the model, after the entry before
  std::int64_t written_bytes_ = 0;  // that a store may have, if it never forgot anything
  AlarmCounts counts_;
};

}  // namespace sim::etcd
