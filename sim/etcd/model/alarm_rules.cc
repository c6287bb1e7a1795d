#include "sim/etcd/model/alarm_rules.h"

#include "core/api/kv.pb.h"
#include "core/node/parse.h"

namespace sim::etcd::inline lockstep_internal {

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
bool changes_keys_or_leases(CommandKind kind) {
  return kind == CommandKind::put || kind == CommandKind::delete_range || kind == CommandKind::txn || kind == CommandKind::compact ||
         kind == CommandKind::lease_grant || kind == CommandKind::lease_revoke;
}

}  // namespace

ModelNo refused_by(const AlarmLog& alarms, const ::etcd::CommandView& command, bool& is_read) {
  if (alarms.is_active(etcdserverpb::CORRUPT) && changes_keys_or_leases(command.kind)) return ErrorId::corrupt;
  if (!alarms.is_active(etcdserverpb::NOSPACE)) return {};
  if (command.kind == CommandKind::put || command.kind == CommandKind::lease_grant) return ErrorId::no_space;
  if (command.kind != CommandKind::txn) return {};
  etcdserverpb::TxnRequest txn;
  is_read = node::parse(txn, command.message);
  return is_read && adds_pairs(txn) ? ModelNo(ErrorId::no_space) : ModelNo();
}

}  // namespace sim::etcd
