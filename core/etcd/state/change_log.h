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
#include "core/etcd/parse.h"
#include "core/etcd/state/open_store.h"
#include "core/etcd/version.h"
#include "io/observer.h"

namespace etcd {

class ChangeLog {
 public:
  ChangeLog(io::Observer& observer, const OpenStore& store, base::ClusterId cluster, base::MemberId self)
      : observer_(observer),
        store_(store),
        cluster_(to_text(cluster)),
        self_(to_text(self)),
        members_(store.members().all()),
        version_(store.members().cluster_version()),
        alarm_count_(store.alarms().all().size()),
        was_auth_enabled_(store.users().is_enabled()) {}

  // Other commands are too frequent to pay for a ChangeLog, or have no line.
  static bool covers(CommandKind kind) {
    return kind == CommandKind::publish_member || kind == CommandKind::set_cluster_version ||
           (kind >= CommandKind::alarm && kind <= CommandKind::role_revoke_permission);
  }

  // After a configuration was applied.
  void log_members() const {
    for (const auto& [id, member] : store_.members().all()) {
      const auto before = members_.find(id);
      if (before == members_.end()) {
        log_member("added member", "added-peer-id", "added-peer-peer-urls", "added-peer-is-learner", member);
      } else if (before->second.raft_attributes().is_learner() && !member.raft_attributes().is_learner()) {
        observer_.log(io::Level::info, "promote member",
                      {{"cluster-id", cluster_}, {"local-member-id", self_}, {"promoted-member-id", to_text(id)}});
      } else if (peer_urls(before->second) != peer_urls(member)) {
        log_member("updated member", "updated-remote-peer-id", "updated-remote-peer-urls", "updated-remote-peer-is-learner", member);
      }
    }
    for (const auto& [id, member] : members_) {
      if (!store_.members().is_removed(id)) continue;
      log_member("removed member", "removed-remote-peer-id", "removed-remote-peer-urls", "removed-remote-peer-is-learner", member);
    }
  }

  // After a command was accepted.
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
  static std::string peer_urls(const membershippb::Member& member) {
    std::string text;
    for (const std::string& url : member.raft_attributes().peer_urls()) text += (text.empty() ? "" : ",") + url;
    return text;
  }

  void log_member(std::string_view message, std::string_view id_key, std::string_view urls_key, std::string_view learner_key,
                  const membershippb::Member& member) const {
    observer_.log(io::Level::info, message,
                  {{"cluster-id", cluster_},
                   {"local-member-id", self_},
                   {id_key, to_text(base::MemberId(member.id()))},
                   {urls_key, peer_urls(member)},
                   {learner_key, member.raft_attributes().is_learner()}});
  }

  void log_version() const {
    if (store_.members().cluster_version() == version_) return;
    const std::string version = to_major_minor(store_.members().cluster_version());
    if (version_.empty()) {
      observer_.log(io::Level::info, "set initial cluster version",
                    {{"cluster-id", cluster_}, {"local-member-id", self_}, {"cluster-version", version}});
    } else {
      observer_.log(io::Level::info, "updated cluster version",
                    {{"cluster-id", cluster_}, {"local-member-id", self_}, {"from", to_major_minor(version_)}, {"to", version}});
    }
    observer_.log(io::Level::info, "enabled capabilities for version", {{"cluster-version", version}});
  }

  void log_alarm(std::string_view message) const {
    const std::size_t count = store_.alarms().all().size();
    etcdserverpb::AlarmRequest request;
    if (count == alarm_count_ || !parse(request, message)) return;
    observer_.log(io::Level::warn, count > alarm_count_ ? "alarm raised" : "alarm disarmed",
                  {{"alarm", etcdserverpb::AlarmType_Name(request.alarm())}, {"from", to_text(base::MemberId(request.memberid()))}});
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
      if (parse(named, command.message)) observer_.log(io::Level::info, line.message, {{line.key, named.name()}});
    }
  }

  io::Observer& observer_;
  const OpenStore& store_;
  const std::string cluster_;
  const std::string self_;
  // The state before the entry.
  const std::map<base::MemberId, membershippb::Member> members_;
  const std::string version_;
  const std::size_t alarm_count_;
  const bool was_auth_enabled_;
};

}  // namespace etcd
