#include "core/node/maintenance/admin_service.h"

#include <string>

#include "core/node/command.h"
#include "core/node/request/quota.h"
#include "core/node/request/running_application.h"
#include "core/node/state/response_header.h"
#include "core/node/state/store_size.h"
#include "core/node/version.h"

namespace node::inline lockstep_internal {

void AdminService::add_to(rpc::Server& server) {
  server.add_unary("/etcdserverpb.Maintenance/Alarm", alarm_);
  server.add_unary("/etcdserverpb.Maintenance/Status", status_);
  server.add_stream("/etcdserverpb.Maintenance/Snapshot", snapshot_);
  server.add_unary("/etcdserverpb.Maintenance/MoveLeader", move_leader_);
}

void AdminService::Alarm::serve(rpc::UnaryCall& call, etcdserverpb::AlarmRequest& request) {
  const bool is_change =
      request.action() == etcdserverpb::AlarmRequest::ACTIVATE || request.action() == etcdserverpb::AlarmRequest::DEACTIVATE;
  if (!is_change) return lists_.take(context_, lists_).start(call, request.alarm());
  request.DiscardUnknownFields();
  writes_.take(context_, writes_).start(call, encode_command(kAlarmCommand, request));
}

void AdminService::MoveLeader::serve(rpc::UnaryCall& call, etcdserverpb::MoveLeaderRequest& request) {
  operations_.take(context_, operations_).start(call, base::MemberId(request.targetid()));
}

void AdminService::Status::serve(rpc::UnaryCall& call, etcdserverpb::StatusRequest& /*request*/) {
  const replica::Status replica = context_.replica.status();
  const sqlite::Backend& backend = context_.machine.backend();
  etcdserverpb::StatusResponse response;
  fill_header_with_revision(context_.machine, *response.mutable_header());
  response.set_version(std::string(kEtcdVersion));
  response.set_dbsize(store_size(backend));
  response.set_dbsizeinuse(store_size_in_use(backend));
  response.set_dbsizequota(context_.quota->bytes());
  response.set_leader(replica.leader.value());
  response.set_raftindex(replica.committed.value());
  response.set_raftappliedindex(replica.applied.value());
  response.set_raftterm(replica.applied_term.value());
  response.set_islearner(context_.is_learner);
  if (replica.leader == base::MemberId::none) response.add_errors(std::string(wire_error(ErrorId::no_leader).text));
  if (context_.links != nullptr) {
    for (const std::string& error : context_.links->reachability_errors()) response.add_errors(error);
  }
  for (const auto& [alarm, stored] : context_.machine.alarms().all()) {
    const std::string member = alarm.second == base::MemberId::none ? "" : "memberID:" + std::to_string(alarm.second.value()) + " ";
    response.add_errors(member + "alarm:" + etcdserverpb::AlarmType_Name(alarm.first));
  }
  context_.application->add_status(response);
  call.respond(response.SerializeAsString());
}

}  // namespace node
