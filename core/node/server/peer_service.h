// core/node/server/peer_service.h: what members ask each other besides consensus, on the peer listener.
//
//   /lockstep.etcd.Peers/Level          () -> the newest feature level that this member understands (level.h), in digits; or
//                                       the current one while an upgrade is not finalized (cluster/upgrade_service.h)
//   /lockstep.etcd.Peers/UpgradeStatus  () -> lockstep.UpgradeStatus of this member
//   /lockstep.etcd.Peers/Finalize       lockstep.FinalizeRequest -> the same, once this process is finalized
//   /lockstep.etcd.Peers/Damaged        lockstep.records.DamagedMember -> () when the alarm CORRUPT is active for it, and otherwise raised
//   /lockstep.etcd.Peers/State          () -> lockstep.records.StateHashes
//   /lockstep.etcd.Peers/Members        () -> etcdserverpb.MemberListResponse, of what can no longer be undone, as far as this member knows
//   /lockstep.etcd.Peers/Removed        () -> the same form: the header, and the ids of those that were removed
//   /lockstep.etcd.Peers/ChangeMember   encode_change() -> etcdserverpb.MemberAddResponse, or etcd's error; only the leader decides
//   /lockstep.etcd.Peers/RepairReport   () -> lockstep.records.RepairReport, also from a damaged member
//   /lockstep.etcd.Peers/Repair         lockstep.records.RepairRequest -> (); only the leader acts
//   /lockstep.etcd.Peers/Fence          lockstep.records.FenceRequest -> () when that store is durably fenced, or replaced
//   /lockstep.etcd.Peers/Restart        lockstep.records.RestartRequest -> RestartResponse, from a member that serves clients
//   /lockstep.etcd.Peers/Lineage        () -> encode_lineage_report(); members of another lineage may call it too
//
// Requests that have a message, and all responses, are sealed (core/peer/sealed.h). The methods are unavailable until the member has opened
// its files, except for Level. So is GET /members (cluster/members_page.h). The application adds its own methods.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/node/cluster/member_operation.h"
#include "core/node/cluster/members_page.h"
#include "core/node/level.h"
#include "core/node/lineage/lineage.h"
#include "core/node/maintenance/corrupt_alarm.h"
#include "core/node/pool.h"
#include "core/node/request/context.h"
#include "core/rpc/server.h"

namespace node::inline lockstep_internal {

class PeerService {
 public:
  using Method = std::function<void(rpc::UnaryCall& call, std::string_view request)>;

  PeerService(const Config& config, const Lineage& lineage)
      : understood_(config.understood_level), finalizes_manually_(config.finalizes_manually), lineage_(lineage) {}
  // Registers the node's methods. `server` is where add() registers the application's.
  void add_to(rpc::Server& server);
  rpc::Server& server() { return *server_; }
  // A method that is unavailable until begin().
  void add(std::string_view path, Method method);
  // A method that always responds with this text.
  void add_constant(std::string_view path, std::string_view text);
  // A method that responds with `supported`, in digits. While the member awaits a finalization, it responds with `current` if that is
  // lower, except to the leader of a new cluster.
  void add_level(std::string_view path, std::uint32_t supported, std::function<std::uint32_t()> current);
  // A method that is called at any time, with the unsealed request. If it returns nullopt, the call fails as unavailable.
  using UngatedMethod = std::function<std::optional<std::string>(std::string_view request)>;
  void add_ungated(std::string_view path, UngatedMethod method);

  // The member has opened its files.
  void begin(ClusterContext& cluster, CorruptAlarm& alarm) {
    context_ = &cluster.context;
    alarm_ = &alarm;
    cluster_ = &cluster;
    members_page_.begin(cluster.context);
  }

 private:
  struct Handler final : rpc::UnaryHandler {
    explicit Handler(Method its_method) : method(std::move(its_method)) {}
    void handle(rpc::UnaryCall& call, std::string_view request) override { method(call, request); }
    const Method method;
  };

  void add_handler(std::string_view path, std::string_view like, Method method);
  void respond_with_upgrade_status(rpc::UnaryCall& call, std::string_view request);
  void finalize(rpc::UnaryCall& call, std::string_view request);
  void list_members(rpc::UnaryCall& call, std::string_view request);
  void report_damage(rpc::UnaryCall& call, std::string_view request);
  void respond_with_state_hashes(rpc::UnaryCall& call, std::string_view request);
  void list_removed(rpc::UnaryCall& call, std::string_view request);
  void change_member(rpc::UnaryCall& call, std::string_view request);

  const Level understood_;
  const bool finalizes_manually_;
  const Lineage& lineage_;
  rpc::Server* server_ = nullptr;
  Context* context_ = nullptr;
  CorruptAlarm* alarm_ = nullptr;
  ClusterContext* cluster_ = nullptr;
  Pool<MemberOperation> operations_;
  std::deque<Handler> handlers_;
  MembersPage members_page_;
};

}  // namespace node
