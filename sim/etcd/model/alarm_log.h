// sim/etcd/model/alarm_log.h: models the alarms that the log activates and disarms, and the commands that an active alarm blocks.
#pragma once

#include <cstdint>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/api/maintenance.pb.h"
#include "core/base/ids.h"
#include "core/etcd/command.h"
#include "sim/etcd/model/user_model.h"

namespace sim::etcd {

// The alarm type, and the ID of the member that has the alarm.
using ModelAlarm = std::pair<etcdserverpb::AlarmType, std::uint64_t>;
using ModelAlarms = std::set<ModelAlarm>;

class AlarmLog {
 public:
  // Returns why the entry at this index has no effect, if so, and applies alarm commands. Clears `is_read` if the message cannot be parsed.
  ModelNo replay(const ::etcd::CommandView& command, base::LogIndex index, bool& is_read);

  // Whether an alarm of this type was ever active.
  bool was_active(etcdserverpb::AlarmType type) const;
  const ModelAlarms& newest() const { return states_.rbegin()->second; }
  // The state after this entry.
  const ModelAlarms& at(base::LogIndex index) const { return std::prev(states_.upper_bound(index))->second; }
  // Keyed by the first index of each state.
  const std::map<base::LogIndex, ModelAlarms>& states() const { return states_; }

 private:
  bool is_active(etcdserverpb::AlarmType type) const;
  ModelNo refused(const ::etcd::CommandView& command, bool& is_read) const;

  std::map<base::LogIndex, ModelAlarms> states_{{base::LogIndex(), ModelAlarms()}};
};

// "{NOSPACE of 7}"
std::string to_text(const ModelAlarms& alarms);

}  // namespace sim::etcd
