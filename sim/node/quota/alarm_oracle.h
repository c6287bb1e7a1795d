// sim/node/quota/alarm_oracle.h: checks the responses to alarm requests, and that every alarm has a cause.
//
//   - A list names the alarms that were active in the log at some time between request and response.
//   - A member confirms a disarm request only after the log has disarmed the alarm.
//   - Either an operator requested the alarm, or a store reached its quota. In the second case all writes together must be large enough to
//     fill the quota.
//
// The application's oracles check that an active alarm blocks writes. The state hashes show that all members have the same
// alarms.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "core/base/log_entry.h"
#include "sim/node/quota/alarm_log.h"
#include "sim/verdict.h"

namespace sim::inline lockstep_internal {

struct AlarmCounts {
  std::uint64_t raised = 0;  // by members
  std::uint64_t ended = 0;
  std::uint64_t listed = 0;
};

// What one entry adds to a store, at most.
struct StoreGrowth {
  std::size_t bytes = 0;
  std::size_t rows = 0;
  std::size_t request_bytes_max = 64U << 10U;  // of any request so far, which raises the alarm if it does not fit
};

class AlarmOracle {
 public:
  static constexpr std::string_view kName = "alarms";
  // `quota_bytes` is the quota of every member; 0 if the run cannot reach it.
  AlarmOracle(const AlarmLog& log, std::int64_t quota_bytes, Findings& findings)
      : log_(log), quota_bytes_(quota_bytes), findings_(findings) {}

  // The alarm log has already replayed the entry.
  void on_committed(base::LogIndex index, StoreGrowth growth);

  // The current commit index. An operator records it when it sends a request.
  base::LogIndex committed() const { return committed_; }
  void on_listed(const etcdserverpb::AlarmResponse& answer, base::LogIndex asked_at);
  void on_ended(const ModelAlarm& alarm, const etcdserverpb::AlarmResponse& answer, base::LogIndex asked_at);
  void on_raise(const ModelAlarm& alarm) { asked_for_.insert(alarm); }

  const AlarmCounts& counts() const { return counts_; }

 private:
  void check_reason(const ModelAlarm& alarm, std::int64_t cost_max);

  const AlarmLog& log_;
  const std::int64_t quota_bytes_;
  Findings& findings_;
  base::LogIndex committed_;
  ModelAlarms active_;              // as of the last entry
  ModelAlarms asked_for_;           // by operators
  std::int64_t written_bytes_ = 0;  // an upper limit for a store's size if nothing is ever compacted
  AlarmCounts counts_;
};

}  // namespace sim
