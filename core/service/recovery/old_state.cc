#include "core/service/recovery/old_state.h"

#include <cstdint>

#include "core/base/mark.h"
#include "core/node/group.h"
#include "core/node/parse.h"
#include "core/service/evolution/comparison.h"
#include "core/service/leader/schema_monitor.h"

namespace service::inline lockstep_internal {

namespace {

// Peers that have started at the same time need a while to respond.
constexpr int kElectionTimeoutsForPeers = 10;

}  // namespace

OldStateRecovery::OldStateRecovery(CallContext& context) : context_(context) {
  context_.world.clock.arm(timer_, context_.world.clock.now());
}

void OldStateRecovery::stop() {
  timer_.disarm();
  round_.stop();
}

void OldStateRecovery::wait_one_heartbeat() {
  context_.world.clock.arm(timer_, context_.world.clock.now() + context_.config.heartbeat_interval);
}

std::optional<std::string> OldStateRecovery::respond(std::string_view request) {
  lockstep::SchemaReport theirs;
  if (context_.is_stopping || context_.is_stopped || !node::parse(theirs, request)) return std::nullopt;
  const lockstep::SchemaReport own = schema_report(context_);
  const bool can_help = theirs.needed_version() != 0 && theirs.needed_version() <= own.version();
  const bool is_peer = theirs.cluster_id() == own.cluster_id() && theirs.member_id() != own.member_id();
  if (can_help && is_peer && context_.replica.status().role == raft::Role::leader)
    context_.replica.send_snapshot(base::MemberId(theirs.member_id()));
  return own.SerializeAsString();
}

void OldStateRecovery::on_timer() {
  const Machine& machine = context_.machine;
  const std::uint32_t oldest = machine.declared_schema().oldest_version;
  // The version of a state never falls.
  if (context_.is_stopped || oldest == 1 || machine.header().version >= oldest) return;
  if (machine.versions().too_old_version() == 0 || context_.replica.is_installing()) return wait_one_heartbeat();

  if (!refuses_at_) {
    refuses_at_ = context_.world.clock.now() + kElectionTimeoutsForPeers * context_.config.election_timeout;
    context_.world.observer.log(io::Level::warn, "this member's state is below the build's oldest_version(); requesting a snapshot",
                                {{"version", std::to_string(machine.versions().too_old_version())}});
  }
  context_.world.observer.reached(base::Mark::service_state_too_old);
  round_.follow(node::peers_of(context_.replica.configuration(), machine.member()));
  round_.ask(kPeerSchemaPath, schema_report(context_).SerializeAsString(), context_.config.election_timeout);
}

void OldStateRecovery::on_round_over(const std::vector<node::PeerResponse>& responses) {
  const Machine& machine = context_.machine;
  wait_one_heartbeat();
  if (context_.is_stopped || machine.versions().too_old_version() == 0 || context_.replica.is_installing()) return;

  const std::uint32_t oldest = machine.declared_schema().oldest_version;
  const base::Instant now = context_.world.clock.now();
  bool may_have_newer = false;
  std::vector<base::MemberId> newer;
  for (const node::PeerResponse& response : responses) {
    lockstep::SchemaReport report;
    const bool has_report = response.answer && node::parse(report, *response.answer) && report.cluster_id() == machine.cluster().value();
    // A peer that is still replaying its log may be about to reach the version.
    const bool is_final = has_report && (report.schema_hash() != 0 || report.needed_version() != 0);
    may_have_newer = may_have_newer || !is_final;
    if (has_report && report.version() >= oldest && context_.replica.configuration().is_voter(response.member))
      newer.push_back(response.member);
  }

  if (newer.empty()) {
    if (may_have_newer && now < *refuses_at_) return;
    const BreakingChange why = too_old(machine.versions().too_old_version(), oldest);
    return context_.failure.on_read_failed({base::Code::invalid, why.change + ", and no other member offers newer data; " + why.remedy});
  }
  refuses_at_ = now + kElectionTimeoutsForPeers * context_.config.election_timeout;

  // Only a leader sends snapshots.
  if (context_.leadership.leader() != machine.member() || now < hands_over_at_) return;
  hands_over_at_ = now + context_.config.election_timeout;
  context_.replica.transfer_leadership(newer[handover_count_++ % newer.size()]);
}

}  // namespace service
