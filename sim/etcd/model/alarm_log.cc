#include "sim/etcd/model/alarm_log.h"

#include <algorithm>

#include "core/api/kv.pb.h"
#include "core/node/parse.h"

namespace sim::etcd {

namespace {

using ::etcd::CommandKind;
using ::etcd::ErrorId;

bool adds_pairs(const etcdserverpb::TxnRequest& txn) {
  for (const auto* const branch : {&txn.success(), &txn.failure()}) {
    for (const etcdserverpb::RequestOp& one : *branch) {
      if (one.has_request_put() || (one.has_request_txn() && adds_pairs(one.request_txn()))) return true;
    }
  }
  return false;
}

// Whether the command changes keys or leases.
bool changes_data(CommandKind kind) {
  return kind == CommandKind::put || kind == CommandKind::delete_range || kind == CommandKind::txn || kind == CommandKind::compact ||
         kind == CommandKind::lease_grant || kind == CommandKind::lease_revoke;
}

}  // namespace

bool AlarmLog::is_active(etcdserverpb::AlarmType type) const {
  return std::any_of(newest().begin(), newest().end(), [type](const ModelAlarm& one) { return one.first == type; });
}

bool AlarmLog::was_active(etcdserverpb::AlarmType type) const {
  return std::any_of(states_.begin(), states_.end(), [type](const auto& state) {
    return std::any_of(state.second.begin(), state.second.end(), [type](const ModelAlarm& one) { return one.first == type; });
  });
}

ModelNo AlarmLog::replay(const ::etcd::CommandView& command, base::LogIndex index, bool& is_read) {
  if (command.kind != CommandKind::alarm) return newest().empty() ? ModelNo() : refused(command, is_read);
  etcdserverpb::AlarmRequest request;
  is_read = ::etcd::parse(request, command.message);
  if (!is_read || request.alarm() == etcdserverpb::NONE) return {};
  ModelAlarms next = newest();
  const ModelAlarm alarm{request.alarm(), request.memberid()};
  if (request.action() == etcdserverpb::AlarmRequest::ACTIVATE) next.insert(alarm);
  if (request.action() == etcdserverpb::AlarmRequest::DEACTIVATE) next.erase(alarm);
  if (next != newest()) states_.emplace(index, std::move(next));
  return {};
}

ModelNo AlarmLog::refused(const ::etcd::CommandView& command, bool& is_read) const {
  if (is_active(etcdserverpb::CORRUPT) && changes_data(command.kind)) return ErrorId::corrupt;
  if (!is_active(etcdserverpb::NOSPACE)) return {};
  if (command.kind == CommandKind::put || command.kind == CommandKind::lease_grant) return ErrorId::no_space;
  if (command.kind != CommandKind::txn) return {};
  etcdserverpb::TxnRequest txn;
  is_read = ::etcd::parse(txn, command.message);
  return is_read && adds_pairs(txn) ? ModelNo(ErrorId::no_space) : ModelNo();
}

std::string to_text(const ModelAlarms& alarms) {
  std::string out = "{";
  for (const auto& [type, member] : alarms) {
    out += (out.size() > 1 ? ", " : "") + etcdserverpb::AlarmType_Name(type) + " of " + std::to_string(member);
  }
  return out + "}";
}

}  // namespace sim::etcd
