#include "core/node/repair/survey.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/node/cluster/member_list.h"
#include "core/node/forwarding/paths.h"
#include "core/node/level_list.h"
#include "core/node/maintenance/state_check.h"
#include "core/node/maintenance/state_comparison.h"
#include "core/node/parse.h"

namespace node {

namespace {

constexpr base::Duration kSurveyInterval = std::chrono::milliseconds(200);
constexpr base::Duration kSurveyTimeout = std::chrono::seconds(2);
constexpr int kRefusalRounds = 4;  // meanwhile other damaged members learn of this one
constexpr std::string_view kLevelTooLow = "it needs feature level 7, which the cluster reaches when all members are upgraded";

base::MemberId find_listed_id(const DamagedMember& self, const etcdserverpb::MemberListResponse& list) {
  const auto is_own = [&](const std::string& url) { return std::count(self.peer_urls.begin(), self.peer_urls.end(), url) > 0; };
  for (const etcdserverpb::Member& one : list.members()) {
    const bool matches = self.member != base::MemberId::none ? one.id() == self.member.value()
                                                             : std::any_of(one.peerurls().begin(), one.peerurls().end(), is_own);
    if (matches) return base::MemberId(one.id());
  }
  return {};
}

// Without a member list, every peer counts as a voter.
std::string refusal_for_quorum(const SurveyResult& result, const std::vector<RepairReport>& reports, std::size_t silent) {
  std::set<std::uint64_t> alarmed;
  for (const RepairReport& report : reports) alarmed.insert(report.alarmed().begin(), report.alarmed().end());
  const auto votes = [&](std::uint64_t member) {
    const etcdserverpb::Member* const listed = result.find(base::MemberId(member));
    return listed != nullptr ? !listed->islearner() : member == 0 || result.members.members().empty();
  };
  std::size_t damaged = 0;
  for (const RepairReport& report : reports) {
    alarmed.erase(report.state().member_id());
    if (report.condition() == RepairReport::DAMAGED && votes(report.state().member_id())) ++damaged;
  }
  alarmed.erase(result.listed_id.value());
  alarmed.erase(0);
  damaged += static_cast<std::size_t>(std::count_if(alarmed.begin(), alarmed.end(), votes));
  if (damaged == 0 && !result.successors.empty()) return {};  // their promotion will complete the quorum
  const auto& members = result.members.members();
  const auto listed = std::count_if(members.begin(), members.end(), [](const auto& one) { return !one.islearner(); });
  const std::size_t voters = members.empty() ? reports.size() + silent + 1 : static_cast<std::size_t>(listed);
  if (members.empty() || (result.listed_id != base::MemberId::none && votes(result.listed_id.value()))) ++damaged;
  if (2 * damaged < voters) return {};
  return std::to_string(damaged) + " of " + std::to_string(voters) +
         " voters are damaged, so there is no sound quorum. No data was removed. Start a sound member with --force-new-cluster and add the "
         "others again, or restore the cluster from a snapshot";
}

}  // namespace

RepairReport sound_report(const Context& context) {
  RepairReport report;
  const Machine& machine = context.machine;
  *report.mutable_state() = state_hashes(context);
  // After a snapshot, an idle member remembers no other hash.
  if (report.state().marks().empty() && !machine.is_within_entry()) {
    lockstep::records::StateMark& mark = *report.mutable_state()->add_marks();
    mark.set_index(machine.applied().value());
    mark.set_high(machine.state_hash().high);
    mark.set_low(machine.state_hash().low);
  }
  report.set_has_feature_level(machine.members().level() >= Level::self_repair);
  const replica::Status status = context.replica.status();
  report.set_is_leader(status.role == raft::Role::leader && status.applied_term == status.term);
  const raft::Configuration& configuration = context.replica.settled_configuration();
  report.set_members(member_list(machine, configuration));
  for (const raft::Member& member : configuration.members) {
    if (succession_of(member).is_successor) report.add_successors(member.id.value());
  }
  for (const base::MemberId member : machine.members().removed()) report.add_removed(member.value());
  for (const auto& [alarm, stored] : machine.alarms().all()) {
    if (alarm.first == etcdserverpb::CORRUPT) report.add_alarmed(alarm.second.value());
  }
  return report;
}

const etcdserverpb::Member* SurveyResult::find(base::MemberId member) const {
  const auto& all = members.members();
  const auto found = std::find_if(all.begin(), all.end(), [member](const auto& one) { return one.id() == member.value(); });
  return found == all.end() ? nullptr : &*found;
}

SurveyResult judge_reports(const DamagedMember& self, const std::vector<RepairReport>& reports, std::size_t silent) {
  SurveyResult result;
  const RepairReport* best = nullptr;
  MemberStates states;
  for (const RepairReport& report : reports) {
    if (report.condition() != RepairReport::SOUND) continue;
    if (best == nullptr || report.is_leader()) best = &report;
    states[base::MemberId(report.state().member_id())] = hashes_of(report.state());
    for (const std::uint64_t member : report.removed()) result.removed.emplace(member);
  }
  if (best != nullptr && !parse(result.members, best->members())) best = nullptr;
  result.listed_id = find_listed_id(self, result.members);
  if (best != nullptr) {
    for (const std::uint64_t member : best->successors()) result.successors.emplace(member);
  }
  result.refusal = refusal_for_quorum(result, reports, silent);
  if (best == nullptr || !best->is_leader()) return result;
  if (!best->has_feature_level()) result.refusal = kLevelTooLow;
  std::set<base::MemberId> voters;
  for (const etcdserverpb::Member& member : result.members.members()) {
    if (!member.islearner()) voters.emplace(member.id());
  }
  std::set<base::MemberId> quorum = agreeing_majority(states, voters);
  const base::MemberId leader(best->state().member_id());
  if (!result.refusal.empty() || !quorum.contains(leader)) return result;
  result.leader = leader;
  result.quorum = std::move(quorum);
  return result;
}

void add_unknown_peer(PeerAddresses& peers, const std::vector<io::Address>& addresses) {
  const auto is_known = [&](const auto& one) { return one.second == addresses; };
  if (!addresses.empty() && std::none_of(peers.begin(), peers.end(), is_known)) peers[base::MemberId(peers.size() + 1)] = addresses;
}

Survey::Survey(const io::World& world, DamagedMember self, const PeerAddresses& peers, SurveyListener& listener)
    : world_(world), self_(std::move(self)), listener_(listener), warn_at_(world.clock.now() + std::chrono::seconds(3)) {
  for (const auto& [member, addresses] : peers) add_unknown_peer(peers_, addresses);
  world_.clock.arm(*this, world_.clock.now());
}

void Survey::stop() {
  world_.clock.disarm(*this);
  round_.stop();
  request_.reset();
}

void Survey::on_timer() {
  round_.follow(peers_);
  round_.ask(kPeerReportPath, {}, kSurveyTimeout);
}

void Survey::on_round_over(std::vector<PeerResponse> responses) {
  world_.clock.arm(*this, world_.clock.now() + kSurveyInterval);
  std::vector<RepairReport> reports;
  std::set<std::uint64_t> senders = {self_.member.value()};
  bool has_earlier_version = false;
  for (const PeerResponse& response : responses) {
    has_earlier_version = has_earlier_version || response.is_unimplemented;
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
  if (has_earlier_version) result.refusal = kLevelTooLow;
  refusal_count_ = result.refusal.empty() ? 0 : refusal_count_ + 1;
  if (refusal_count_ > 0) result.leader = {};
  if (refusal_count_ < kRefusalRounds) result.refusal.clear();
  for (const auto& [member, addresses] : peers_of(configuration_of(result.members), result.listed_id)) add_unknown_peer(peers_, addresses);
  listener_.on_survey(result);
}

void Survey::request(const SurveyResult& result, base::MemberId member, base::MemberId new_id) {
  std::vector<io::Address> addresses = peers_of(configuration_of(result.members), member)[result.leader];
  if (addresses.empty() || (request_ != nullptr && request_->is_asking())) return;
  lockstep::records::RepairRequest message;
  message.set_cluster_id(result.members.header().cluster_id());
  message.set_member_id(member.value());
  message.set_new_id(new_id.value());
  peer::PeerQuestionListener& listener = *this;
  request_ = std::make_unique<peer::PeerQuestion>(world_, std::move(addresses), listener);
  request_->ask(kPeerRepairPath, kSurveyTimeout, message.SerializeAsString());
}

void Survey::log_waiting() {
  if (world_.clock.now() < warn_at_) return;
  warn_at_ = world_.clock.now() + std::chrono::seconds(30);
  world_.observer.log(io::Level::warn, "self-repair waits for a leader and a majority of sound voters; start the members that are down");
}

}  // namespace node
