#include "core/node/repair/survey.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/node/cluster/member_list.h"
#include "core/node/forwarding/paths.h"
#include "core/node/level_list.h"
#include "core/node/maintenance/state_check.h"
#include "core/node/parse.h"

namespace node::inline lockstep_internal {

namespace {

constexpr base::Duration kSurveyInterval = std::chrono::milliseconds(200);
constexpr base::Duration kSurveyTimeout = std::chrono::seconds(2);
constexpr int kRefusalRounds = 4;  // meanwhile other damaged members learn of this one

}  // namespace

bool allows_repairs(const Members& members) { return members.level() >= Level::release_0_3; }

RepairReport sound_report(const Context& context) {
  RepairReport report;
  const Machine& machine = context.machine;
  *report.mutable_state() = state_hashes(context);
  report.set_has_feature_level(allows_repairs(machine.members()));
  const replica::Status status = context.replica.status();
  report.set_is_leader(status.role == raft::Role::leader && status.applied_term == status.term);
  const raft::Configuration& configuration = context.replica.settled_configuration();
  report.set_members(member_list(machine, configuration));
  for (const raft::Member& member : configuration.members) {
    if (succession_of(member).is_successor) report.add_successors(member.id.value());
  }
  for (const base::MemberId voter : context.replica.configuration().outgoing_voters()) report.add_outgoing_voters(voter.value());
  for (const base::MemberId member : machine.members().removed()) report.add_removed(member.value());
  for (const auto& [alarm, stored] : machine.alarms().all()) {
    if (alarm.first == etcdserverpb::CORRUPT) report.add_alarmed(alarm.second.value());
  }
  return report;
}

void add_unknown_peer(PeerAddresses& peers, const std::vector<io::Address>& addresses) {
  const auto is_known = [&](const auto& one) { return one.second == addresses; };
  if (!addresses.empty() && std::none_of(peers.begin(), peers.end(), is_known)) peers[base::MemberId(peers.size() + 1)] = addresses;
}

Survey::Survey(const io::World& world, DamagedMember self, const PeerAddresses& peers, OnSurvey on_survey)
    : world_(world), self_(std::move(self)), on_survey_(on_survey), logged_at_(world.clock.now()) {
  for (const auto& [member, addresses] : peers) add_unknown_peer(peers_, addresses);
  world_.clock.arm(timer_, world_.clock.now());
}

void Survey::stop() {
  timer_.disarm();
  round_.stop();
  request_.reset();
}

void Survey::on_timer() {
  round_.follow(peers_);
  round_.ask(kPeerReportPath, {}, kSurveyTimeout);
}

void Survey::on_round_over(const std::vector<PeerResponse>& responses) {
  world_.clock.arm(timer_, world_.clock.now() + kSurveyInterval);
  std::vector<RepairReport> reports;
  std::set<std::uint64_t> senders = {self_.member.value()};
  for (const PeerResponse& response : responses) {
    RepairReport report;
    if (!response.answer || !parse(report, *response.answer)) {
      if (const auto last = damaged_.find(response.member); last != damaged_.end()) reports.push_back(last->second);
      continue;
    }
    damaged_.erase(response.member);
    // Another member may be listening at that address by now, and one member may have several addresses.
    const lockstep::records::StateMarks& sender = report.state();
    const bool is_foreign = self_.cluster != base::ClusterId() && sender.cluster_id() != 0 && sender.cluster_id() != self_.cluster.value();
    if (is_foreign || (sender.member_id() != 0 && !senders.insert(sender.member_id()).second)) continue;
    if (report.condition() == RepairReport::DAMAGED) damaged_[response.member] = report;
    reports.push_back(std::move(report));
  }
  SurveyResult result = judge_reports(self_, reports, responses.size() - reports.size());
  confirmation_.review(result, world_.clock.now());
  refusal_count_ = result.refusal.empty() ? 0 : refusal_count_ + 1;
  if (refusal_count_ < kRefusalRounds) result.refusal.clear();
  for (const auto& [member, addresses] : peers_of(configuration_of(result.members), result.listed_id)) add_unknown_peer(peers_, addresses);
  on_survey_(result);
}

void Survey::request(const SurveyResult& result, base::MemberId member, base::MemberId new_id) {
  std::vector<io::Address> addresses = peers_of(configuration_of(result.members), member)[result.leader];
  if (addresses.empty() || (request_ != nullptr && request_->is_asking())) return;
  lockstep::records::RepairRequest message;
  message.set_cluster_id(result.members.header().cluster_id());
  message.set_member_id(member.value());
  message.set_new_id(new_id.value());
  request_ = std::make_unique<peer::PeerQuestion>(world_, std::move(addresses), io::call_to<&Survey::on_peer_answer>(this));
  request_->ask(kPeerRepairPath, kSurveyTimeout, message.SerializeAsString());
}

void Survey::log_waiting(std::string_view what, const std::string& reason) {
  // A short wait is normal, and a wait whose reason has not changed is no news.
  const base::Duration interval = std::chrono::seconds(reason == logged_reason_ ? 30 : 3);
  if (world_.clock.now() - logged_at_ < interval) return;
  logged_at_ = world_.clock.now();
  logged_reason_ = reason;
  world_.observer.log(io::Level::warn, "self-repair waits for " + std::string(what), {{"reason", std::string_view(reason)}});
}

}  // namespace node
