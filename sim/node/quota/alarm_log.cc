#include "sim/node/quota/alarm_log.h"

#include <algorithm>

#include "core/node/parse.h"

namespace sim::inline lockstep_internal {

bool AlarmLog::is_active(etcdserverpb::AlarmType type) const {
  return std::any_of(newest().begin(), newest().end(), [type](const ModelAlarm& one) { return one.first == type; });
}

bool AlarmLog::was_active(etcdserverpb::AlarmType type) const {
  return std::any_of(states_.begin(), states_.end(), [type](const auto& state) {
    return std::any_of(state.second.begin(), state.second.end(), [type](const ModelAlarm& one) { return one.first == type; });
  });
}

bool AlarmLog::replay(std::string_view message, base::LogIndex index) {
  etcdserverpb::AlarmRequest request;
  if (!node::parse(request, message)) return false;
  if (request.alarm() == etcdserverpb::NONE) return true;
  ModelAlarms next = newest();
  const ModelAlarm alarm{request.alarm(), request.memberid()};
  if (request.action() == etcdserverpb::AlarmRequest::ACTIVATE) next.insert(alarm);
  if (request.action() == etcdserverpb::AlarmRequest::DEACTIVATE) next.erase(alarm);
  if (next != newest()) states_.emplace(index, std::move(next));
  return true;
}

std::string alarms_text(const ModelAlarms& alarms) {
  std::string out = "{";
  for (const auto& [type, member] : alarms) {
    out += (out.size() > 1 ? ", " : "") + etcdserverpb::AlarmType_Name(type) + " of " + std::to_string(member);
  }
  return out + "}";
}

}  // namespace sim
