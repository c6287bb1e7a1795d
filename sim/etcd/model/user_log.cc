#include "sim/etcd/model/user_log.h"

#include <algorithm>
#include <utility>

#include "core/api/auth.pb.h"
#include "core/api/lease.pb.h"
#include "core/node/parse.h"

namespace sim::etcd::inline lockstep_internal {

using ::etcd::CommandKind;
using node::parse;

ModelNo UserLog::replay(const AuthoredCommand& command, base::LogIndex index, const Model& model, bool& is_read) {
  if (command.kind < CommandKind::auth_enable || command.kind > CommandKind::login)
    return was_enabled_ ? refused(command, model, is_read) : ModelNo();
  ModelNo no;
  UserModel next = newest();
  is_read = next.change(command, no);
  if (!is_read || no || command.kind == CommandKind::login) return no;
  const bool was_enabled = newest().is_enabled();
  if (next.is_enabled()) was_enabled_ = true;
  if (was_enabled && !next.is_enabled()) signed_out_[""].push_back(index);
  if (command.kind == CommandKind::user_delete) {
    etcdserverpb::AuthUserDeleteRequest request;
    if (parse(request, command.message)) signed_out_[request.name()].push_back(index);
  }
  if (command.kind == CommandKind::user_change_password) {
    etcdserverpb::AuthUserChangePasswordRequest request;
    if (parse(request, command.message)) signed_out_[request.name()].push_back(index);
  }
  states_.emplace(index, std::move(next));
  return no;
}

// Checks KV and Lease commands. Other permissions are checked before a command is proposed.
ModelNo UserLog::refused(const AuthoredCommand& command, const Model& model, bool& is_read) const {
  const KeysOfLease keys = [&](std::int64_t id) {
    const ModelLease* const lease = model.lease(id);
    return lease == nullptr ? KeySet() : lease->keys;
  };
  const auto parse_and_check = [&](auto request, const auto& rule) -> ModelNo {
    is_read = parse(request, command.message);
    return is_read ? rule(request) : ModelNo();
  };
  const UserModel& users = newest();
  const ::etcd::Author& who = command.author;
  if (command.kind == CommandKind::put)
    return parse_and_check(etcdserverpb::PutRequest(), [&](const auto& put) { return users.on(who, put, keys); });
  if (command.kind == CommandKind::txn)
    return parse_and_check(etcdserverpb::TxnRequest(), [&](const auto& txn) { return users.on(who, txn, keys); });
  if (command.kind == CommandKind::delete_range) {
    return parse_and_check(etcdserverpb::DeleteRangeRequest(), [&](const auto& erase) { return users.on(who, erase); });
  }
  if (command.kind != CommandKind::lease_revoke) return {};
  return parse_and_check(etcdserverpb::LeaseRevokeRequest(),
                         [&](const auto& revoke) { return users.on_keys_of_lease(who, UserModel::Way::write, keys(revoke.id())); });
}

bool UserLog::is_good(const std::string& user, base::LogIndex login, base::LogIndex at) const {
  const auto is_over = [&](const std::string& name) {
    const auto known = signed_out_.find(name);
    return known != signed_out_.end() &&
           std::any_of(known->second.begin(), known->second.end(), [&](base::LogIndex one) { return one > login && one <= at; });
  };
  return login <= at && !is_over(user) && !is_over("");
}

}  // namespace sim::etcd
