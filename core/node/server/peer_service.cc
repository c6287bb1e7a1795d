#include "core/node/server/peer_service.h"

#include <algorithm>
#include <utility>

#include "core/api/checks.pb.h"
#include "core/node/cluster/founding.h"
#include "core/node/cluster/member_list.h"
#include "core/node/cluster/upgrade_operation.h"
#include "core/node/forwarding/paths.h"
#include "core/node/maintenance/state_check.h"
#include "core/node/parse.h"
#include "core/node/request/upgrade_status.h"
#include "core/node/state/response_header.h"
#include "core/peer/sealed.h"

namespace node::inline lockstep_internal {

void PeerService::add_to(rpc::Server& server) {
  server_ = &server;
  add_level(kPeerLevelPath, to_number(understood_), [this] { return to_number(context_->machine.members().level()); });
  add(kPeerUpgradePath, std::bind_front(&PeerService::respond_with_upgrade_status, this));
  add(kPeerFinalizePath, std::bind_front(&PeerService::finalize, this));
  add(kPeerDamagedPath, std::bind_front(&PeerService::report_damage, this));
  add(kPeerStatePath, std::bind_front(&PeerService::respond_with_state_hashes, this));
  add_ungated(kPeerLineagePath, [this](std::string_view /*request*/) { return lineage_.report(); });
  add(kPeerMembersPath, std::bind_front(&PeerService::list_members, this));
  add(kPeerRemovedPath, std::bind_front(&PeerService::list_removed, this));
  add(kPeerChangeMemberPath, std::bind_front(&PeerService::change_member, this));
  server.add_http("/members", members_page_);
}

// The lineage admits the callers that it admits to the path `like`.
void PeerService::add_handler(std::string_view path, std::string_view like, Method method) {
  server_->add_unary(path, handlers_.emplace_back([this, like, handle = std::move(method)](rpc::UnaryCall& call, std::string_view request) {
    // As unavailable, because a forwarded request ends with this status, and its client should try another member.
    if (const std::optional<std::string> why = lineage_.refusal(like, call)) return call.fail({rpc::StatusCode::unavailable, *why});
    handle(call, request);
  }));
}

void PeerService::add(std::string_view path, Method method) {
  add_handler(path, path, [this, gated = std::move(method)](rpc::UnaryCall& call, std::string_view request) {
    if (context_ != nullptr) return gated(call, request);
    call.fail({rpc::StatusCode::unavailable, "this member is still opening its data directory"});
  });
}

// A constant says nothing about this member's state, so a member that has not joined yet responds too, as it does with its feature level.
void PeerService::add_constant(std::string_view path, std::string_view text) {
  add_handler(path, kPeerLevelPath,
              [sealed = peer::seal(text, path)](rpc::UnaryCall& call, std::string_view /*request*/) { call.respond(sealed); });
}

void PeerService::add_ungated(std::string_view path, UngatedMethod method) {
  add_handler(path, path, [path, ungated = std::move(method)](rpc::UnaryCall& call, std::string_view request) {
    const std::optional<std::string_view> bytes = request.empty() ? request : peer::unseal(request, path);
    const std::optional<std::string> response = bytes ? ungated(*bytes) : std::nullopt;
    response ? call.respond(peer::seal(*response, path)) : call.fail({rpc::StatusCode::unavailable, "the member cannot respond now"});
  });
}

void PeerService::add_level(std::string_view path, std::uint32_t supported, std::function<std::uint32_t()> current) {
  if (!finalizes_manually_) return add_constant(path, std::to_string(supported));
  add_handler(path, kPeerLevelPath, [this, path, supported, held = std::move(current)](rpc::UnaryCall& call, std::string_view request) {
    std::uint32_t allowed = supported;
    if (peer::unseal(request, path) != kFoundingRequest) {
      // No operator could finalize a member that repairs itself, so it must count as silent.
      if (context_ == nullptr) return call.fail({rpc::StatusCode::unavailable, "this member is still opening its data directory"});
      if (context_->awaits_finalization()) allowed = std::min(allowed, held());
    }
    call.respond(peer::seal(std::to_string(allowed), path));
  });
}

void PeerService::respond_with_upgrade_status(rpc::UnaryCall& call, std::string_view /*request*/) {
  if (context_->is_stopped) return call.fail(to_status(ErrorId::stopped));
  call.respond(peer::seal(upgrade_status(*context_).SerializeAsString(), kPeerUpgradePath));
}

void PeerService::finalize(rpc::UnaryCall& call, std::string_view request) {
  if (context_->is_stopped) return call.fail(to_status(ErrorId::stopped));
  const std::optional<std::string_view> bytes = peer::unseal(request, kPeerFinalizePath);
  lockstep::FinalizeRequest wanted;
  if (!bytes || !parse(wanted, *bytes)) return call.fail({rpc::StatusCode::unavailable, "the request was corrupted in transit"});
  if (!finalize_process(*context_, wanted)) return call.fail({rpc::StatusCode::failed_precondition, "this member runs another build"});
  call.respond(peer::seal(upgrade_status(*context_).SerializeAsString(), kPeerFinalizePath));
}

void PeerService::list_members(rpc::UnaryCall& call, std::string_view /*request*/) {
  call.respond(peer::seal(member_list(context_->machine, context_->replica.settled_configuration()), kPeerMembersPath));
}

void PeerService::report_damage(rpc::UnaryCall& call, std::string_view request) {
  const std::optional<std::string_view> bytes = peer::unseal(request, kPeerDamagedPath);
  lockstep::records::DamagedMember damaged;
  if (!bytes || !parse(damaged, *bytes)) return call.fail({rpc::StatusCode::unavailable, "the request was corrupted in transit"});
  const base::MemberId member(damaged.member_id());
  const bool is_ours =
      damaged.cluster_id() == context_->replica.identity().cluster.value() && context_->replica.configuration().find(member) != nullptr;
  if (!is_ours) return call.fail(to_status(ErrorId::member_not_found));
  if (has_corrupt_alarm(context_->machine, member)) return call.respond(peer::seal({}, kPeerDamagedPath));
  alarm_->raise(member);
  call.fail({rpc::StatusCode::unavailable, "the alarm is not committed yet"});
}

void PeerService::respond_with_state_hashes(rpc::UnaryCall& call, std::string_view request) {
  const std::optional<std::string_view> bytes = request.empty() ? std::nullopt : peer::unseal(request, kPeerStatePath);
  if (lockstep::records::StateMark wanted; bytes && parse(wanted, *bytes))
    context_->machine.state_marks().pin(base::LogIndex(wanted.index()));
  call.respond(peer::seal(state_hashes(*context_).SerializeAsString(), kPeerStatePath));
}

void PeerService::list_removed(rpc::UnaryCall& call, std::string_view /*request*/) {
  etcdserverpb::MemberListResponse response;
  fill_header(context_->machine, *response.mutable_header());
  for (const base::MemberId member : context_->machine.members().removed()) response.add_members()->set_id(member.value());
  call.respond(peer::seal(response.SerializeAsString(), kPeerRemovedPath));
}

void PeerService::change_member(rpc::UnaryCall& call, std::string_view request) {
  const std::optional<std::string_view> bytes = peer::unseal(request, kPeerChangeMemberPath);
  // Nothing was changed, but the sender cannot tell whether the request or the response was corrupted.
  if (!bytes) return call.fail({rpc::StatusCode::unavailable, "the request was corrupted in transit"});
  std::optional<MemberChange> change = decode_change(*bytes);
  if (!change) return call.fail(to_status(ErrorId::unmarshal_failed));
  operations_.take(*cluster_, operations_).start(call, std::move(*change), AskedBy::member);
}

}  // namespace node
