#include "core/etcd/maintenance/maintenance_service.h"

#include <string>

#include "core/etcd/answer.h"
#include "core/etcd/command.h"
#include "core/etcd/request/quota.h"
#include "core/etcd/state/store_size.h"
#include "core/etcd/version.h"

namespace etcd {

namespace {

void fill(etcdserverpb::ResponseHeader& out, const Header& header) {
  out.set_cluster_id(header.cluster.value());
  out.set_member_id(header.member.value());
  out.set_revision(to_signed(header.revision));
  out.set_raft_term(header.term.value());
}

}  // namespace

void MaintenanceService::add_to(rpc::Server& server) {
  server.add_unary("/etcdserverpb.Maintenance/Alarm", alarm_);
  server.add_unary("/etcdserverpb.Maintenance/Status", status_);
  server.add_unary("/etcdserverpb.Maintenance/Defragment", defragment_);
  server.add_unary("/etcdserverpb.Maintenance/Hash", hash_);
  server.add_unary("/etcdserverpb.Maintenance/HashKV", hash_kv_);
  server.add_stream("/etcdserverpb.Maintenance/Snapshot", snapshot_);
  server.add_unary("/etcdserverpb.Maintenance/MoveLeader", move_leader_);
  server.add_unary("/etcdserverpb.Maintenance/Downgrade", downgrade_);
}

void MaintenanceService::Alarm::serve(rpc::UnaryCall& call, etcdserverpb::AlarmRequest& request) {
  const bool is_change =
      request.action() == etcdserverpb::AlarmRequest::ACTIVATE || request.action() == etcdserverpb::AlarmRequest::DEACTIVATE;
  if (!is_change) return lists_.take(context_, lists_).start(call, request.alarm());
  request.DiscardUnknownFields();
  writes_.take(context_, writes_).start(call, encode_command(CommandKind::alarm, request));
}

void MaintenanceService::HashKv::serve(rpc::UnaryCall& call, etcdserverpb::HashKVRequest& request) {
  operations_.take(context_, slices_, operations_).start(call, request);
}

void MaintenanceService::MoveLeader::serve(rpc::UnaryCall& call, etcdserverpb::MoveLeaderRequest& request) {
  operations_.take(context_, operations_).start(call, base::MemberId(request.targetid()));
}

void MaintenanceService::Status::serve(rpc::UnaryCall& call, etcdserverpb::StatusRequest& /*request*/) {
  const replica::Status replica = context_.replica.status();
  const sqlite::Backend& backend = context_.machine.backend();
  etcdserverpb::StatusResponse response;
  fill(*response.mutable_header(), context_.machine.header());
  response.set_version(std::string(kEtcdVersion));
  response.set_storageversion(to_storage_version(context_.machine.members().cluster_version()));
  response.set_dbsize(store_size(backend));
  response.set_dbsizeinuse(store_size_in_use(backend));
  response.set_dbsizequota(context_.quota->bytes());
  response.set_leader(replica.leader.value());
  response.set_raftindex(replica.committed.value());
  response.set_raftappliedindex(replica.applied.value());
  response.set_raftterm(replica.applied_term.value());
  response.set_islearner(context_.is_learner);
  const std::optional<Version>& downgrade = context_.machine.downgrade().target();
  response.mutable_downgradeinfo()->set_enabled(downgrade.has_value());
  if (downgrade) response.mutable_downgradeinfo()->set_targetversion(to_cluster_version(*downgrade));
  if (replica.leader == base::MemberId::none) response.add_errors(std::string(wire_error(ErrorId::no_leader).text));
  if (context_.links != nullptr) {
    for (const std::string& error : context_.links->reachability_errors()) response.add_errors(error);
  }
  for (const auto& [alarm, stored] : context_.machine.alarms().all()) {
    const std::string member = alarm.second == base::MemberId::none ? "" : "memberID:" + std::to_string(alarm.second.value()) + " ";
    response.add_errors(member + "alarm:" + etcdserverpb::AlarmType_Name(alarm.first));
  }
  call.respond(response.SerializeAsString());
}

}  // namespace etcd
