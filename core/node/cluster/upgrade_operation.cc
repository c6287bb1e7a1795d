#include "core/node/cluster/upgrade_operation.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/node/cluster/member_list.h"
#include "core/node/forwarding/paths.h"
#include "core/node/parse.h"
#include "core/node/request/upgrade_status.h"

namespace node::inline lockstep_internal {

namespace {

constexpr base::Duration kUpgradeRoundTimeout = std::chrono::seconds(2);

bool is_for_build(const lockstep::FinalizeRequest& request, const lockstep::UpgradeStatus& status) {
  return request.supported_level() == status.supported_level() && request.schema_hash() == status.schema_hash();
}

// Returns nullopt also if another member has responded at that member's address.
std::optional<lockstep::UpgradeStatus> upgrade_status_in(const std::vector<PeerResponse>& responses, base::MemberId member) {
  const auto response = std::ranges::find(responses, member, &PeerResponse::member);
  lockstep::UpgradeStatus status;
  if (response == responses.end() || !response->answer || !parse(status, *response->answer)) return std::nullopt;
  if (status.member_id() != member.value()) return std::nullopt;
  return status;
}

}  // namespace

bool finalize_process(Context& context, const lockstep::FinalizeRequest& request) {
  const lockstep::UpgradeStatus before = upgrade_status(context);
  if (!is_for_build(request, before)) return false;
  context.is_finalized = true;
  if (before.awaits_operator()) context.world.observer.log(io::Level::info, "an operator has finalized the upgrade");
  return true;
}

void UpgradeOperation::start(rpc::UnaryCall& call, std::optional<lockstep::FinalizeRequest> finalize) {
  ASSERT(stage_ == Stage::idle);
  stage_ = Stage::polling;
  call_ = &call;
  call.on_cancel(*this);
  finalize_ = std::move(finalize);

  const raft::Configuration& configuration = context_.replica.configuration();
  members_.Clear();
  for (const etcdserverpb::Member& listed : members_of(context_.machine, configuration)) {
    lockstep::MemberUpgrade& member = *members_.Add();
    member.set_id(listed.id());
    member.set_name(listed.name().empty() ? to_text(base::MemberId(listed.id())) : listed.name());
    member.set_is_learner(listed.islearner());
  }
  round_.follow(peers_of(configuration, context_.machine.member()));
  round_.ask(kPeerUpgradePath, {}, kUpgradeRoundTimeout);
}

void UpgradeOperation::on_round_over(const std::vector<PeerResponse>& responses) {
  ASSERT(stage_ != Stage::idle);
  if (context_.is_stopped) return finish().fail(to_status(ErrorId::stopped));
  stage_ == Stage::polling ? on_polled(responses) : on_others_finalized(responses);
}

void UpgradeOperation::on_polled(const std::vector<PeerResponse>& responses) {
  lockstep::UpgradeStatus own = upgrade_status(context_);
  // A member that joins, or that has been removed, may be missing from its own configuration.
  if (std::ranges::count(members_, own.member_id(), &lockstep::MemberUpgrade::id) == 0) {
    return finish().fail({rpc::StatusCode::unavailable, "this member is not in the cluster's configuration; try another"});
  }
  for (lockstep::MemberUpgrade& member : members_) {
    std::optional<lockstep::UpgradeStatus> status = upgrade_status_in(responses, base::MemberId(member.id()));
    if (member.id() == own.member_id()) status = own;
    if (status) *member.mutable_status() = std::move(*status);
  }
  if (!finalize_) {
    *own.mutable_members() = std::move(members_);
    return finish().respond(own.SerializeAsString());
  }

  std::string obstacle = obstacle_to_finalizing(members_);
  if (!is_for_build(*finalize_, own)) obstacle = "this member runs another build than the one that is to be finalized";
  if (!obstacle.empty()) return finish().fail({rpc::StatusCode::failed_precondition, "nothing was finalized, because " + obstacle});
  stage_ = Stage::finalizing;
  round_.ask(kPeerFinalizePath, finalize_->SerializeAsString(), kUpgradeRoundTimeout);
}

void UpgradeOperation::on_others_finalized(const std::vector<PeerResponse>& responses) {
  ASSERT(finalize_.has_value());
  for (const lockstep::MemberUpgrade& member : members_) {
    const base::MemberId id(member.id());
    if (id == context_.machine.member() || !member.has_status() || upgrade_status_in(responses, id)) continue;
    const std::string why = member.name() + " has not confirmed the finalization, which may still take effect; repeat it";
    return finish().fail({rpc::StatusCode::unavailable, why});
  }
  const bool is_finalized = finalize_process(context_, *finalize_);
  ASSERT(is_finalized);  // on_polled() has compared the builds
  finish().respond(upgrade_status(context_).SerializeAsString());
}

void UpgradeOperation::on_cancelled() {
  round_.stop();
  finish();
}

rpc::UnaryCall& UpgradeOperation::finish() {
  stage_ = Stage::idle;
  pool_.give_back(*this);
  return *std::exchange(call_, nullptr);
}

}  // namespace node
