// core/etcd/server/peer_service.h: what members ask each other besides consensus, on the peer listener.
//
//   /lockstep.etcd.Peers/Version        () -> the version of the server, as text
//   /lockstep.etcd.Peers/Level          () -> the newest feature level that this member understands (level.h), in digits
//   /lockstep.etcd.Peers/Damaged        lockstep.records.DamagedMember -> () when the alarm CORRUPT is active for it, and otherwise raised
//   /lockstep.etcd.Peers/HashKV         etcdserverpb.HashKVRequest -> ...Response, or etcd's error
//   /lockstep.etcd.Peers/State          () -> lockstep.records.StateHashes
//   /lockstep.etcd.Peers/Members        () -> etcdserverpb.MemberListResponse, of what can no longer be undone, as far as this member knows
//   /lockstep.etcd.Peers/Removed        () -> the same form: the header, and the ids of those that were removed
//   /lockstep.etcd.Peers/ChangeMember   encode_change() -> etcdserverpb.MemberAddResponse, or etcd's error; only the leader decides
//   /lockstep.etcd.Peers/RenewLease        etcdserverpb.LeaseTimeToLiveRequest -> ...Response with ID and TTL, 0 when there is none; likewise
//   /lockstep.etcd.Peers/LeaseTimeToLive   the same messages, of a TTL lookup; likewise
//
// Questions, where they say anything, and answers are sealed (core/peer/sealed.h). All but Version and Level are unavailable until the member has opened its files. Likewise for a plain GET, as etcd's members have it:
// /version and /members (http_pages.h).
#pragma once

#include <optional>
#include <string_view>

#include "core/etcd/cluster/http_pages.h"
#include "core/etcd/cluster/member_operation.h"
#include "core/etcd/lease/lease_call.h"
#include "core/etcd/level.h"
#include "core/etcd/maintenance/corrupt_alarm.h"
#include "core/etcd/maintenance/hash_operation.h"
#include "core/etcd/pool.h"
#include "core/etcd/request/service_context.h"
#include "core/rpc/server.h"

namespace etcd {

class PeerService {
 public:
  // One that understands nothing above the first level does not know the question for it, like the version of then.
  explicit PeerService(Level understood) : level_(understood) {}
  void add_to(rpc::Server& server);
  // From now on there is something to say.
  void begin(ServiceContext& context, ClusterContext& cluster, LeaseContext& leases, CorruptAlarm& alarm) {
    context_ = &context;
    alarm_ = &alarm;
    cluster_ = &cluster;
    leases_ = &leases;
    slices_.emplace(context.loop);
    version_page_.begin(context);
    members_page_.begin(context);
  }

 private:
  class Door final : public rpc::UnaryHandler {
   public:
    using Answer = void (PeerService::*)(rpc::UnaryCall& call, std::string_view request);
    Door(PeerService& service, Answer answer) : service_(service), answer_(answer) {}
    void handle(rpc::UnaryCall& call, std::string_view request) override;

   private:
    PeerService& service_;
    const Answer answer_;
  };
  class VersionHandler final : public rpc::UnaryHandler {
   public:
    void handle(rpc::UnaryCall& call, std::string_view request) override;
  };
  class LevelHandler final : public rpc::UnaryHandler {
   public:
    explicit LevelHandler(Level understood) : understood_(understood) {}
    Level understood() const { return understood_; }
    void handle(rpc::UnaryCall& call, std::string_view request) override;

   private:
    const Level understood_;
  };

  void list_members(rpc::UnaryCall& call, std::string_view request);
  void report_damage(rpc::UnaryCall& call, std::string_view request);
  void hash_keys(rpc::UnaryCall& call, std::string_view request);
  void say_state(rpc::UnaryCall& call, std::string_view request);
  void list_removed(rpc::UnaryCall& call, std::string_view request);
  void change_member(rpc::UnaryCall& call, std::string_view request);
  void renew_lease(rpc::UnaryCall& call, std::string_view request);
  void look_up_lease(rpc::UnaryCall& call, std::string_view request);
  void ask_lease(LeaseCall::Kind kind, std::string_view path, rpc::UnaryCall& call, std::string_view request);

  ServiceContext* context_ = nullptr;
  CorruptAlarm* alarm_ = nullptr;
  ClusterContext* cluster_ = nullptr;
  LeaseContext* leases_ = nullptr;
  Pool<MemberOperation> operations_;
  Pool<LeaseCall> lease_calls_;
  std::optional<SliceQueue> slices_;
  Pool<HashOperation> hashes_;
  VersionHandler version_;
  LevelHandler level_;
  Door members_{*this, &PeerService::list_members};
  Door damaged_{*this, &PeerService::report_damage};
  Door hash_{*this, &PeerService::hash_keys};
  Door state_{*this, &PeerService::say_state};
  Door removed_{*this, &PeerService::list_removed};
  Door change_member_{*this, &PeerService::change_member};
  Door renew_lease_{*this, &PeerService::renew_lease};
  Door time_to_live_{*this, &PeerService::look_up_lease};
  VersionPage version_page_;
  MembersPage members_page_;
};

}  // namespace etcd
