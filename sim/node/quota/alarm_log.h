// sim/node/quota/alarm_log.h: models the alarms that the log activates and disarms.
#pragma once

#include <cstdint>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/api/maintenance.pb.h"
#include "core/base/ids.h"

namespace sim::inline lockstep_internal {

// The alarm type, and the ID of the member that has the alarm.
using ModelAlarm = std::pair<etcdserverpb::AlarmType, std::uint64_t>;
using ModelAlarms = std::set<ModelAlarm>;

// An operator raises the CORRUPT alarm by hand for this ID, which no member has.
inline constexpr std::uint64_t kManualAlarmId = 1;

class AlarmLog {
 public:
  // Applies the message of an alarm command. Returns false if it cannot be parsed.
  bool replay(std::string_view message, base::LogIndex index);

  bool is_active(etcdserverpb::AlarmType type) const;
  // Whether an alarm of this type was ever active.
  bool was_active(etcdserverpb::AlarmType type) const;
  const ModelAlarms& newest() const { return states_.rbegin()->second; }
  // The state after this entry.
  const ModelAlarms& at(base::LogIndex index) const { return std::prev(states_.upper_bound(index))->second; }
  // Keyed by the first index of each state.
  const std::map<base::LogIndex, ModelAlarms>& states() const { return states_; }

 private:
  std::map<base::LogIndex, ModelAlarms> states_{{base::LogIndex(), ModelAlarms()}};
};

// Returns a text such as "{NOSPACE of 7}".
std::string alarms_text(const ModelAlarms& alarms);

}  // namespace sim
