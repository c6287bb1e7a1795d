// core/etcd/server/running_member.h: the parts of a member that exist while its replica runs, even before it serves clients.
//
// It is created once the replica has started. The services use its contexts, so it must outlive them.
#pragma once

#include "core/etcd/cluster/group_watch.h"
#include "core/etcd/cluster/member_operation.h"
#include "core/etcd/cluster/membership.h"
#include "core/etcd/cluster/peer_group.h"
#include "core/etcd/config.h"
#include "core/etcd/forwarding/leader_channel.h"
#include "core/etcd/lease/lease_question.h"
#include "core/etcd/lease/lessor.h"
#include "core/etcd/maintenance/corrupt_alarm.h"
#include "core/etcd/request/callers.h"
#include "core/etcd/request/leadership.h"
#include "core/etcd/request/quota.h"
#include "core/etcd/request/request_timeouts.h"
#include "core/etcd/request/service_context.h"
#include "core/etcd/server/background_tasks.h"
#include "core/etcd/state/state_machine.h"
#include "core/peer/member.h"
#include "io/world.h"

namespace etcd {

class RunningMember final : private GroupWatchListener {
 public:
  class Listener : public ReadFailure {
   public:
    // Other members report that this member was removed. Called once.
    virtual void on_removed_elsewhere() = 0;

   protected:
    ~Listener() = default;
  };

  // All references outlive it. Requires: the member's replica has started.
  RunningMember(const io::World& world, const ServerConfig& config, peer::Member& member, StateMachine& machine, RequestTimeouts& timeouts,
                Leadership& leadership, Listener& listener);
  RunningMember(const RunningMember&) = delete;
  RunningMember& operator=(const RunningMember&) = delete;

  void on_leader(base::MemberId leader);
  void on_group();
  // Stops the background work; requests in flight may still finish. May be called twice.
  void stop();
  // Refuses waiting and new requests, because the replica accepts no more. May be called twice.
  void refuse_requests();

  ServiceContext& context() { return context_; }
  ClusterContext& cluster_context() { return cluster_context_; }
  LeaseContext& lease_context() { return lease_context_; }
  CorruptAlarm& alarm_for_others() { return alarm_for_others_; }

 private:
  void on_removed_elsewhere() override { listener_.on_removed_elsewhere(); }
  void on_group_told(const etcdserverpb::MemberListResponse& list) override { peer_group_.hear(list); }

  replica::Replica& replica_;
  Listener& listener_;
  PeerGroup peer_group_;
  Membership membership_;
  GroupWatch group_watch_;
  Callers callers_;
  ServiceContext context_;
  Quota quota_;
  ClusterContext cluster_context_;
  Lessor lessor_;
  LeaderChannel leader_channel_;
  LeaseContext lease_context_;
  CorruptAlarm alarm_for_others_;  // for peers that report corrupt files
  BackgroundTasks tasks_;
};

}  // namespace etcd
