// core/node/state/cluster_change_log.h: logs applied changes of members and alarms, with etcd's messages and fields.
//
// Create it before an entry is applied; it compares the state afterwards. It never modifies the state.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "core/node/parse.h"
#include "core/node/state/store.h"
#include "io/observer.h"

namespace node::inline lockstep_internal {

class ClusterChangeLog {
 public:
  ClusterChangeLog(io::Observer& observer, const Store& store, base::ClusterId cluster, base::MemberId self)
      : observer_(observer),
        cluster_(to_text(cluster)),
        self_(to_text(self)),
        store_(store),
        members_(store.members().all()),
        alarm_count_(store.alarms().all().size()) {}

  // Logs the changes to the members. Call it after a configuration or a publication was applied.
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

  // Call it after an alarm command with this message was applied.
  void log_alarm(std::string_view message) const {
    const std::size_t count = store_.alarms().all().size();
    etcdserverpb::AlarmRequest request;
    if (count == alarm_count_ || !parse(request, message)) return;
    observer_.log(io::Level::warn, count > alarm_count_ ? "alarm raised" : "alarm disarmed",
                  {{"alarm", etcdserverpb::AlarmType_Name(request.alarm())}, {"from", to_text(base::MemberId(request.memberid()))}});
  }

 protected:
  io::Observer& observer_;
  const std::string cluster_;
  const std::string self_;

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

  const Store& store_;
  // The state before the entry.
  const std::map<base::MemberId, membershippb::Member> members_;
  const std::size_t alarm_count_;
};

}  // namespace node
