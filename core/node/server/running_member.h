// core/node/server/running_member.h: the parts of a member that exist while its replica runs, even before it serves clients.
//
// It is created once the replica has started. The services use its contexts, so it must outlive them.
#pragma once

#include <memory>
#include <vector>

#include "core/node/cluster/group_watch.h"
#include "core/node/cluster/member_operation.h"
#include "core/node/cluster/membership.h"
#include "core/node/cluster/peer_group.h"
#include "core/node/maintenance/corrupt_alarm.h"
#include "core/node/request/context.h"
#include "core/node/request/quota.h"
#include "core/node/server/application.h"
#include "core/peer/member.h"
#include "io/world.h"

namespace node::inline lockstep_internal {

class RunningMember final : private GroupWatchListener {
 public:
  // All references outlive it. `on_removed` runs once, if other members report that this one was removed. Requires: the member's replica
  // has started.
  RunningMember(const MemberParts& parts, Application& application, peer::Member& member, io::Callback on_removed);
  RunningMember(const RunningMember&) = delete;
  RunningMember& operator=(const RunningMember&) = delete;

  void on_leader(base::MemberId leader);
  void on_group();
  // Stops the background work; requests in flight may still finish. May be called twice.
  void stop();
  // Refuses waiting and new requests, because the replica accepts no more. May be called twice.
  void refuse_requests();

  Context& context() { return context_; }
  ClusterContext& cluster_context() { return cluster_context_; }
  RunningApplication& application() { return *application_; }
  CorruptAlarm& alarm_for_others() { return alarm_for_others_; }

 private:
  void on_removed_elsewhere() override { on_removed_(); }
  void on_group_told(const etcdserverpb::MemberListResponse& list) override { peer_group_.hear(list); }

  replica::Replica& replica_;
  const io::Callback on_removed_;
  PeerGroup peer_group_;
  Membership membership_;
  GroupWatch group_watch_;
  const std::unique_ptr<RunningApplication> application_;
  Context& context_;
  Quota quota_;
  ClusterContext cluster_context_;
  CorruptAlarm alarm_for_others_;  // for peers that report corrupt files
  std::vector<std::unique_ptr<BackgroundTask>> tasks_;
};

}  // namespace node
