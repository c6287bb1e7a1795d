#include "core/node/restart/planned_restart.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/node/forwarding/paths.h"
#include "core/node/group.h"
#include "core/node/parse.h"

namespace node::inline lockstep_internal {

namespace {

constexpr base::Duration kRestartWarningInterval = std::chrono::seconds(30);

bool lags_behind(base::LogIndex reached, base::LogIndex committed, const Tuning& tuning) {
  return reached.value() + tuning.restart_lag_entries < committed.value();
}

}  // namespace

PlannedRestart::PlannedRestart(Context& context, Callbacks callbacks)
    : context_(context),
      callbacks_(callbacks),
      serves_since_(context.world.clock.now()),
      round_(context.world, io::call_to<&PlannedRestart::on_round_over>(this)) {}

// A member that has just started refuses the others for one election timeout. It gives them as long again, or they might never get a turn.
void PlannedRestart::begin() {
  if (stage_ != Stage::idle) return;
  const base::Duration left = serves_since_ + 2 * context_.config.election_timeout - context_.world.clock.now();
  wait(Stage::waiting, context_.replica.configuration().members.size() > 1 ? std::max(left, base::Duration()) : base::Duration());
}

void PlannedRestart::stop() {
  stage_ = Stage::stopped;
  round_.stop();
  timer_.disarm();
}

bool PlannedRestart::leads() const { return context_.replica.status().role == raft::Role::leader; }

// --- this member's restart --------------------------------------------------------------------------

void PlannedRestart::wait(Stage stage, base::Duration time) {
  ASSERT(stage_ != Stage::stopped);
  stage_ = stage;
  context_.world.clock.arm(timer_, context_.world.clock.now() + time);
}

void PlannedRestart::on_timer() {
  ASSERT(stage_ == Stage::waiting || stage_ == Stage::handing_over || stage_ == Stage::permitted);
  ASSERT(!context_.replica.is_fenced());  // a repair stops this object, and restarts the member without permission
  if (const std::string_view obstacle = callbacks_.obstacle(); !obstacle.empty()) return retry(std::string(obstacle));
  if (stage_ == Stage::waiting) return request_permission();
  // The voters' health may have changed since they responded.
  if (context_.world.clock.now() - asked_at_ > 2 * context_.config.election_timeout) {
    context_.world.observer.reached(base::Mark::restart_permission_expired);
    return retry("the permission has expired");
  }
  if (stage_ == Stage::handing_over) return check_handover();
  callbacks_.on_permitted();
  ASSERT(stage_ == Stage::stopped);  // a permission is used once
}

void PlannedRestart::request_permission() {
  ASSERT(stage_ == Stage::waiting);
  const wal::Identity& self = context_.replica.identity();
  const raft::Configuration& group = context_.replica.configuration();
  request_.set_cluster_id(self.cluster.value());
  request_.set_member_id(self.member.value());
  request_.set_configuration(raft::encode(group));
  request_.set_accepts_no_quorum(context_.config.planned_restarts == PlannedRestarts::even_without_quorum);
  PeerAddresses addresses = peers_of(group, self.member);
  PeerAddresses voters;
  for (const base::MemberId voter : group.voters()) {
    if (voter != self.member) voters[voter] = std::move(addresses[voter]);
  }
  stage_ = Stage::asking;
  asked_at_ = context_.world.clock.now();
  callbacks_.on_asked();
  round_.follow(std::move(voters));
  round_.ask(kPeerRestartPath, request_.SerializeAsString(), context_.config.election_timeout / 2);
}

void PlannedRestart::on_round_over(const std::vector<PeerResponse>& responses) {
  ASSERT(stage_ == Stage::asking);  // so this member has refused all others since it sent its request
  bool has_leader_agreed = leads();
  if (const std::string refusal = leads() ? leader_refusal(request_) : ""; !refusal.empty()) return retry(refusal);
  for (const PeerResponse& one : responses) {
    const std::string member = "member " + to_text(one.member);
    lockstep::records::RestartResponse response;
    const bool has_responded = one.answer && parse(response, *one.answer) && response.member_id() == one.member.value();
    if (!has_responded) return retry(member + " is unreachable or not serving");
    if (!response.refusal().empty()) return retry(member + " refuses: " + response.refusal());
    has_leader_agreed = has_leader_agreed || response.is_leader();
  }
  if (!has_leader_agreed) return retry("the cluster has no leader");
  if (!leads() || responses.empty()) return wait(Stage::permitted, {});
  context_.replica.transfer_leadership(context_.replica.successor());
  check_handover();
}

// The member serves clients throughout. It stays a little longer, to pass on proposals that are still on their way to it.
void PlannedRestart::check_handover() {
  const bool is_done = !leads() && context_.replica.status().leader != base::MemberId::none;
  wait(is_done ? Stage::permitted : Stage::handing_over, context_.config.heartbeat_interval);
}

// The delay is random, because members that ask at the same time refuse each other.
void PlannedRestart::retry(const std::string& reason) {
  const base::Instant now = context_.world.clock.now();
  if (attempts_++ == 0 || now >= next_warning_at_) {
    next_warning_at_ = now + kRestartWarningInterval;
    context_.world.observer.log(attempts_ == 1 ? io::Level::info : io::Level::warn, "waiting for permission to restart",
                                {{"reason", std::string_view(reason)}});
  }
  const auto spread = static_cast<std::uint64_t>(context_.config.election_timeout.count()) / 2;
  const auto jitter = static_cast<std::int64_t>(context_.world.random.draw("restart-retry", {attempts_}) % spread);
  wait(Stage::waiting, context_.config.heartbeat_interval + base::Duration(jitter));
}

// --- another member's restart -----------------------------------------------------------------------

std::optional<std::string> PlannedRestart::respond(std::string_view message) const {
  Request request;
  const wal::Identity& self = context_.replica.identity();
  if (stage_ == Stage::stopped || !parse(request, message) || request.cluster_id() != self.cluster.value()) return std::nullopt;
  lockstep::records::RestartResponse response;
  response.set_member_id(self.member.value());
  response.set_is_leader(leads());
  if (leads()) response.set_refusal(leader_refusal(request));
  if (response.refusal().empty()) response.set_refusal(voter_refusal(request));
  const bool may_restart_itself = stage_ == Stage::asking || stage_ == Stage::handing_over || stage_ == Stage::permitted;
  ASSERT(!may_restart_itself || !response.refusal().empty());
  return response.SerializeAsString();
}

std::string PlannedRestart::voter_refusal(const Request& request) const {
  if (stage_ != Stage::idle && stage_ != Stage::waiting) {
    context_.world.observer.reached(base::Mark::restart_requests_collided);
    return "it is about to restart";
  }
  // Its clients need time to reconnect before they lose another member.
  if (context_.world.clock.now() - serves_since_ < context_.config.election_timeout) return "it has just started";
  if (request.configuration() != raft::encode(context_.replica.configuration())) return "the membership is changing";
  const replica::Status status = context_.replica.status();
  if (!status.is_led) return "it has no leader";
  if (lags_behind(status.applied, status.committed, context_.tuning)) return "it is behind in applying the log";
  return {};
}

std::string PlannedRestart::leader_refusal(const Request& request) const {
  const replica::Replica& replica = context_.replica;
  const raft::Configuration& group = replica.configuration();
  const base::MemberId member(request.member_id());
  if (group.is_joint() || !replica.has_applied_configuration() || request.configuration() != raft::encode(group))
    return "the membership is changing";
  if (group.is_voter(member) && group.voter_count() < 3 && !request.accepts_no_quorum())
    return "the other voters are not a quorum; add members, or set --flight-recorder-renew-without-quorum";
  for (const base::MemberId voter : group.voters()) {
    if (voter == member || voter == replica.identity().member) continue;
    const raft::Progress* const progress = replica.progress(voter);
    const bool is_replicating = progress != nullptr && progress->answers() && progress->state() == raft::Progress::State::pipelining;
    if (!is_replicating || lags_behind(progress->matched(), replica.status().committed, context_.tuning))
      return "member " + to_text(voter) + " is not keeping up with the log";
  }
  return {};
}

}  // namespace node
