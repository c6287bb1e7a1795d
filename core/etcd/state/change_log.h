// core/etcd/state/change_log.h: logs applied changes of members, the cluster version, alarms and users, with etcd's messages and fields.
//
// A ChangeLog is created before an entry is applied, and compares the state afterwards. It never modifies the state.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/api/auth.pb.h"
#include "core/etcd/command.h"
#include "core/etcd/state/open_store.h"
#include "core/node/parse.h"
#include "core/node/state/cluster_change_log.h"
#include "core/node/version.h"
#include "io/observer.h"

namespace etcd::inline lockstep_internal {

class ChangeLog : private node::ClusterChangeLog {
 public:
  ChangeLog(io::Observer& observer, const OpenStore& store, base::ClusterId cluster, base::MemberId self)
      : node::ClusterChangeLog(observer, store, cluster, self),
        store_(store),
        version_(store.members().cluster_version()),
        was_auth_enabled_(store.users().is_enabled()) {}

  // Other commands are too frequent to pay for a ChangeLog, or have no line.
  static bool covers(CommandKind kind) {
    return kind == CommandKind::publish_member || kind == CommandKind::set_cluster_version ||
           (kind >= CommandKind::alarm && kind <= CommandKind::role_revoke_permission);
  }

  // Logs what a command has changed. Call it after the command was accepted.
  void log_command(const CommandView& command) const {
    log_members();
    log_version();
    if (command.kind == CommandKind::alarm) log_alarm(command.message);
    if (store_.users().is_enabled() != was_auth_enabled_) {
      observer_.log(io::Level::info, was_auth_enabled_ ? "disabled authentication" : "enabled authentication");
    }
    log_users(command);
  }

 private:
  void log_version() const {
    if (store_.members().cluster_version() == version_) return;
    const std::string version = node::to_major_minor(store_.members().cluster_version());
    if (version_.empty()) {
      observer_.log(io::Level::info, "set initial cluster version",
                    {{"cluster-id", cluster_}, {"local-member-id", self_}, {"cluster-version", version}});
    } else {
      observer_.log(io::Level::info, "updated cluster version",
                    {{"cluster-id", cluster_}, {"local-member-id", self_}, {"from", node::to_major_minor(version_)}, {"to", version}});
    }
    observer_.log(io::Level::info, "enabled capabilities for version", {{"cluster-version", version}});
  }

  // Each of these requests has the name of its user or role as field 1, like AuthRoleAddRequest.
  void log_users(const CommandView& command) const {
    struct Line {
      CommandKind kind;
      std::string_view message;
      std::string_view key;
    };
    constexpr Line kLines[] = {
        {CommandKind::user_add, "added a user", "user-name"},
        {CommandKind::user_delete, "deleted a user", "user-name"},
        {CommandKind::user_change_password, "changed a password of a user", "user-name"},
        {CommandKind::user_grant_role, "granted a role to a user", "user-name"},
        {CommandKind::user_revoke_role, "revoked a role from a user", "user-name"},
        {CommandKind::role_add, "created a role", "role-name"},
        {CommandKind::role_delete, "deleted a role", "role-name"},
        {CommandKind::role_grant_permission, "granted/updated a permission to a user", "user-name"},
        {CommandKind::role_revoke_permission, "revoked a permission on range", "role-name"},
    };
    for (const Line& line : kLines) {
      if (line.kind != command.kind) continue;
      etcdserverpb::AuthRoleAddRequest named;
      if (node::parse(named, command.message)) observer_.log(io::Level::info, line.message, {{line.key, named.name()}});
    }
  }

  const OpenStore& store_;
  // The state before the entry.
  const std::string version_;
  const bool was_auth_enabled_;
};

}  // namespace etcd
