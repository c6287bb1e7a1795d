#include "sim/etcd/text/command_text.h"

#include <algorithm>

#include "core/api/auth.pb.h"
#include "core/api/lease.pb.h"
#include "core/base/text.h"
#include "sim/etcd/text/answer_text.h"
#include "sim/etcd/text/message_bytes.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

std::string user(const std::string& name) { return "user " + base::escaped(name); }
std::string role(const std::string& name) { return "role " + base::escaped(name); }

std::string range(const std::string& key, const std::string& range_end) {
  return base::escaped(key) + (range_end.empty() ? "" : ".." + base::escaped(range_end));
}

std::string deleted_keys_words(const std::vector<std::string>& keys) {
  constexpr std::size_t kShown = 4;
  if (keys.empty()) return ", which has no attached keys";
  std::string out = ", which must delete";
  for (std::size_t i = 0; i < std::min(keys.size(), kShown); ++i) out += (i == 0 ? " " : ", ") + base::escaped(keys[i]);
  return out + (keys.size() > kShown ? ", …" : " and no other key");
}

std::string grant_words(const etcdserverpb::AuthRoleGrantPermissionRequest& request) {
  const authpb::Permission& permission = request.perm();
  const char* const way = permission.permtype() == authpb::Permission::READ    ? "read "
                          : permission.permtype() == authpb::Permission::WRITE ? "write "
                                                                               : "read and write ";
  return "allow " + role(request.name()) + " to " + way + range(permission.key(), permission.range_end());
}

}  // namespace

std::string command_words(const ::etcd::CommandView& command, const std::vector<std::string>& keys) {
  using ::etcd::CommandKind;
  switch (command.kind) {
    case CommandKind::put: return request_words("/etcdserverpb.KV/Put", command.message);
    case CommandKind::txn: return request_words("/etcdserverpb.KV/Txn", command.message);
    case CommandKind::delete_range: return request_words("/etcdserverpb.KV/DeleteRange", command.message);
    case CommandKind::compact: return request_words("/etcdserverpb.KV/Compact", command.message);
    case CommandKind::lease_grant: return request_words("/etcdserverpb.Lease/LeaseGrant", command.message);
    case CommandKind::lease_revoke:
      return words_in<etcdserverpb::LeaseRevokeRequest>(
          command.message, [&](const auto& m) { return "revoke lease " + std::to_string(m.id()) + deleted_keys_words(keys); });
    case CommandKind::lease_checkpoint: return "checkpoint the remaining TTLs of leases";
    case CommandKind::publish_member: return "publish a member's attributes";
    case CommandKind::set_cluster_version: return "set the cluster version";
    case CommandKind::raise_level: return "raise the cluster's feature level";
    case CommandKind::alarm: return "raise or clear an alarm";
    case CommandKind::downgrade: return "enable or cancel a downgrade";
    case CommandKind::standby_step: return "follow the source of a standby";
    case CommandKind::standby_control: return "read or change the phase of a standby";
    case CommandKind::auth_enable: return "enable authentication";
    case CommandKind::auth_disable: return "disable authentication";
    case CommandKind::user_add:
      return words_in<etcdserverpb::AuthUserAddRequest>(command.message, [](const auto& m) { return "add " + user(m.name()); });
    case CommandKind::user_delete:
      return words_in<etcdserverpb::AuthUserDeleteRequest>(command.message, [](const auto& m) { return "delete " + user(m.name()); });
    case CommandKind::user_change_password:
      return words_in<etcdserverpb::AuthUserChangePasswordRequest>(
          command.message, [](const auto& m) { return "change the password of " + user(m.name()) + ", which invalidates its tokens"; });
    case CommandKind::user_grant_role:
      return words_in<etcdserverpb::AuthUserGrantRoleRequest>(
          command.message, [](const auto& m) { return "grant " + role(m.role()) + " to " + user(m.user()); });
    case CommandKind::user_revoke_role:
      return words_in<etcdserverpb::AuthUserRevokeRoleRequest>(
          command.message, [](const auto& m) { return "revoke " + role(m.role()) + " from " + user(m.name()); });
    case CommandKind::role_add:
      return words_in<etcdserverpb::AuthRoleAddRequest>(command.message, [](const auto& m) { return "add " + role(m.name()); });
    case CommandKind::role_delete:
      return words_in<etcdserverpb::AuthRoleDeleteRequest>(command.message, [](const auto& m) { return "delete " + role(m.role()); });
    case CommandKind::role_grant_permission: return words_in<etcdserverpb::AuthRoleGrantPermissionRequest>(command.message, grant_words);
    case CommandKind::role_revoke_permission:
      return words_in<etcdserverpb::AuthRoleRevokePermissionRequest>(command.message, [](const auto& m) {
        return "revoke the permission of " + role(m.role()) + " for " + range(m.key(), m.range_end());
      });
    case CommandKind::login: return "log a user in";
  }
  return {};
}

}  // namespace sim::etcd
