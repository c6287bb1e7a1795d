#include "core/etcd/command.h"

#include <algorithm>
#include <array>

namespace etcd::inline lockstep_internal {

std::optional<CommandView> decode_command(std::string_view bytes) {
  if (bytes.empty()) return std::nullopt;
  const auto kind = static_cast<CommandKind>(bytes.front());
  const bool is_known = kind >= CommandKind::put && kind <= kLastCommandKind;
  return is_known ? std::optional(CommandView{kind, bytes.substr(1)}) : std::nullopt;
}

std::string_view name_of(CommandKind kind) {
  switch (kind) {
    case CommandKind::put: return "Put";
    case CommandKind::delete_range: return "DeleteRange";
    case CommandKind::publish_member: return "ClusterMemberAttrSet";
    case CommandKind::txn: return "Txn";
    case CommandKind::compact: return "Compaction";
    case CommandKind::set_cluster_version: return "ClusterVersionSet";
    case CommandKind::lease_grant: return "LeaseGrant";
    case CommandKind::lease_revoke: return "LeaseRevoke";
    case CommandKind::lease_checkpoint: return "LeaseCheckpoint";
    case CommandKind::raise_level: return "FeatureLevelSet";
    case CommandKind::alarm: return "Alarm";
    case CommandKind::auth_enable: return "AuthEnable";
    case CommandKind::auth_disable: return "AuthDisable";
    case CommandKind::user_add: return "AuthUserAdd";
    case CommandKind::user_delete: return "AuthUserDelete";
    case CommandKind::user_change_password: return "AuthUserChangePassword";
    case CommandKind::user_grant_role: return "AuthUserGrantRole";
    case CommandKind::user_revoke_role: return "AuthUserRevokeRole";
    case CommandKind::role_add: return "AuthRoleAdd";
    case CommandKind::role_delete: return "AuthRoleDelete";
    case CommandKind::role_grant_permission: return "AuthRoleGrantPermission";
    case CommandKind::role_revoke_permission: return "AuthRoleRevokePermission";
    case CommandKind::login: return "Authenticate";
    case CommandKind::downgrade: return "DowngradeInfoSet";
    case CommandKind::standby_step: return "StandbyStep";
    case CommandKind::standby_control: return "StandbyControl";
  }
  return "Unknown";
}

bool changes_data(CommandKind kind) {
  constexpr std::array kOthers = {CommandKind::publish_member, CommandKind::set_cluster_version, CommandKind::raise_level,
                                  CommandKind::alarm,          CommandKind::login,               CommandKind::downgrade,
                                  CommandKind::standby_step,   CommandKind::standby_control};
  return std::find(kOthers.begin(), kOthers.end(), kind) == kOthers.end();
}

}  // namespace etcd
