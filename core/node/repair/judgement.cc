#include "core/node/repair/judgement.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/node/maintenance/state_check.h"
#include "core/node/maintenance/state_comparison.h"
#include "core/node/parse.h"

namespace node::inline lockstep_internal {

namespace {

// What the reports say about one member.
struct Health {
  enum class Condition : std::uint8_t { silent, sound, damaged, repairing };
  Condition condition = Condition::silent;
  bool acknowledges_entries = true;  // unless there is evidence against it
  bool is_listed_as_voter = false;   // by any member
};
using Condition = Health::Condition;

struct Census {
  std::vector<std::pair<base::MemberId, Health>> voters;
  std::vector<std::pair<base::MemberId, Health>> successors;
};

base::MemberId find_listed_id(const DamagedMember& self, const etcdserverpb::MemberListResponse& list) {
  const auto is_own = [&](const std::string& url) { return std::ranges::contains(self.peer_urls, url); };
  for (const etcdserverpb::Member& one : list.members()) {
    const bool matches = self.member != base::MemberId::none ? one.id() == self.member.value()
                                                             : std::any_of(one.peerurls().begin(), one.peerurls().end(), is_own);
    if (matches) return base::MemberId(one.id());
  }
  return {};
}

// Whether `report` still lists the member whose peer URLs the sender of `other` has taken over as its successor.
bool lists_predecessor(const RepairReport& report, const RepairReport& other) {
  const base::MemberId sender(other.state().member_id());
  if (std::count(other.successors().begin(), other.successors().end(), sender.value()) == 0) return false;
  if (std::count(report.removed().begin(), report.removed().end(), sender.value()) > 0) return false;
  SurveyResult view;
  const etcdserverpb::Member* const successor = parse(view.members, other.members()) ? view.find(sender) : nullptr;
  etcdserverpb::MemberListResponse list;
  if (successor == nullptr || !parse(list, report.members())) return false;
  return std::any_of(list.members().begin(), list.members().end(), [successor](const etcdserverpb::Member& one) {
    return one.id() != successor->id() && std::ranges::equal(one.peerurls(), successor->peerurls());
  });
}

// The leader's report, or else that of the sound member that has applied most. Null if no member is sound.
//
// A successor knows that its predecessor was removed before it has applied anything. A member that has restarted may not know it any
// more, and its list would make the repair wait for an ID that never returns.
const RepairReport* find_newest_report(const std::vector<RepairReport>& reports) {
  const auto rank = [&reports](const RepairReport& report) {
    const auto outdates = [&report](const RepairReport& other) { return lists_predecessor(report, other); };
    const bool is_outdated = std::ranges::any_of(reports, outdates);
    const auto& marks = report.state().marks();
    return std::tuple(report.is_leader(), !is_outdated, marks.empty() ? 0 : marks.rbegin()->index());
  };
  const RepairReport* newest = nullptr;
  for (const RepairReport& report : reports) {
    if (report.condition() != RepairReport::SOUND) continue;
    if (newest == nullptr || rank(report) > rank(*newest)) newest = &report;
  }
  return newest;
}

// A leader reports itself only once it has committed an entry. If its quorum needs the damaged member, as when a voter is being removed,
// it may be unable to do so before it has sent its snapshot. A majority must confirm its state all the same.
const RepairReport* find_waiting_leader(const DamagedMember& self, const std::vector<RepairReport>& reports) {
  const auto found = std::ranges::find_if(reports, [&self](const RepairReport& report) {
    return report.state().member_id() == self.followed.value() && report.condition() == RepairReport::SOUND && report.has_feature_level();
  });
  return found != reports.end() ? &*found : nullptr;
}

bool has_alarm(const std::vector<RepairReport>& reports, base::MemberId member) {
  return std::ranges::any_of(reports, [member](const RepairReport& report) {
    return std::count(report.alarmed().begin(), report.alarmed().end(), member.value()) > 0;
  });
}

// A member that holds an entry back may know a later configuration than one that has applied more.
bool is_listed_as_voter(const std::vector<RepairReport>& reports, base::MemberId member) {
  return std::ranges::any_of(reports, [member](const RepairReport& report) {
    SurveyResult view;
    const etcdserverpb::Member* const listed = parse(view.members, report.members()) ? view.find(member) : nullptr;
    return listed != nullptr && !listed->islearner();
  });
}

Health health_in(const RepairReport& report) {
  if (report.condition() == RepairReport::SOUND) return {Condition::sound};
  const bool has_wal = report.state().cluster_id() != 0;  // a member that replaces its ID reports no cluster
  return {report.condition() == RepairReport::DAMAGED ? Condition::damaged : Condition::repairing, has_wal};
}

// A member that responds at the peer URLs of a silent one has replaced it, unless the cluster has removed the one that responds. The list
// may be older than that, and the silent ID would then never return.
const RepairReport* find_damaged_successor(const etcdserverpb::Member& silent, const SurveyResult& result,
                                           const std::vector<RepairReport>& reports) {
  const auto found = std::ranges::find_if(reports, [&](const RepairReport& report) {
    const auto& urls = report.peer_urls();
    const bool has_its_url = std::find_first_of(urls.begin(), urls.end(), silent.peerurls().begin(), silent.peerurls().end()) != urls.end();
    const base::MemberId sender(report.state().member_id());
    return has_its_url && sender != base::MemberId::none && report.condition() == RepairReport::DAMAGED && !result.removed.contains(sender);
  });
  return found != reports.end() ? &*found : nullptr;
}

Census take_census(const DamagedMember& self, const SurveyResult& result, const std::vector<RepairReport>& reports, std::size_t silent) {
  const Health own{Condition::damaged, self.acknowledges_entries};
  Census census;
  if (result.members.members().empty()) {
    // Without a member list, every peer counts as a voter.
    census.voters.resize(silent);
    census.voters.emplace_back(self.member, own);
    for (const RepairReport& report : reports) census.voters.emplace_back(base::MemberId(report.state().member_id()), health_in(report));
    return census;
  }
  std::map<base::MemberId, Health> known;
  for (const RepairReport& report : reports) known[base::MemberId(report.state().member_id())] = health_in(report);
  known[result.listed_id] = own;
  for (const etcdserverpb::Member& listed : result.members.members()) {
    const base::MemberId member(listed.id());
    // A silent member with an alarm has exited because of its damage.
    Health unknown = has_alarm(reports, member) ? Health{Condition::damaged, false} : Health();
    if (const RepairReport* const successor = find_damaged_successor(listed, result, reports)) unknown = health_in(*successor);
    Health health = known.contains(member) ? known.at(member) : unknown;
    health.is_listed_as_voter = is_listed_as_voter(reports, member);
    if (!listed.islearner()) census.voters.emplace_back(member, health);
    else if (result.successors.contains(member)) census.successors.emplace_back(member, health);
  }
  return census;
}

// Returns the refusal if no sound quorum can form without an operator.
std::string refusal_for(const Census& census) {
  std::size_t damaged = 0;      // and their repairs are not confirmed
  std::size_t outside_log = 0;  // they acknowledge no entries
  std::size_t unsound = 0;      // either of these
  for (const auto& [member, health] : census.voters) {
    if (health.condition == Condition::damaged) ++damaged;
    if (!health.acknowledges_entries) ++outside_log;
    if (health.condition == Condition::damaged || !health.acknowledges_entries) ++unsound;
  }
  std::size_t promotable = 0;
  std::size_t perhaps_promoted = 0;  // the member list may be older than their promotion
  const auto is_silent = [](const auto& voter) { return voter.second.condition == Condition::silent; };
  const bool has_silent_voter = std::ranges::any_of(census.voters, is_silent);  // it may have a later list
  for (const auto& [member, health] : census.successors) {
    if (health.condition != Condition::damaged) ++promotable;
    const bool may_be_listed = health.is_listed_as_voter || has_silent_voter;
    if (health.condition == Condition::silent || (health.condition == Condition::sound && may_be_listed)) ++perhaps_promoted;
  }
  // Confirmed repairs and promotions add sound voters. But new IDs and promotions need a cluster that can still commit entries.
  const std::size_t voters = census.voters.size();
  const bool can_become_sound = 2 * damaged < voters + promotable;
  const bool can_commit = 2 * outside_log < voters + perhaps_promoted;
  if (can_become_sound && can_commit) return {};
  return base::format(
      "{} of {} voters are damaged, so there is no sound quorum. Start a sound member with --force-new-cluster and add the others "
      "again with empty data directories, or restore the cluster from a snapshot",
      unsound, voters);
}

// A joint configuration also needs a majority of its outgoing voters, unless a member has the configuration that ends it.
std::string refusal_if_joint(const Census& census, const std::vector<RepairReport>& reports) {
  const RepairReport* joint = nullptr;
  for (const RepairReport& report : reports) {
    if (report.condition() != RepairReport::SOUND) continue;
    if (report.outgoing_voters().empty()) return {};
    joint = &report;
  }
  if (joint == nullptr) return {};
  Census outgoing;
  for (const auto& [member, health] : census.voters) {
    if (health.condition == Condition::silent) return {};
    const auto& voters = joint->outgoing_voters();
    if (std::ranges::contains(voters, member.value())) outgoing.voters.emplace_back(member, health);
  }
  const auto is_outside_log = [](const auto& voter) { return !voter.second.acknowledges_entries; };
  const auto outside_log = std::ranges::count_if(outgoing.voters, is_outside_log);
  return 2 * outside_log < joint->outgoing_voters_size() ? "" : refusal_for(outgoing);
}

std::string obstacle_for(const Census& census, const SurveyResult& result, bool has_leader) {
  if (result.members.members().empty()) return "no sound member responds; start the members that are down";
  std::string text;
  const auto add = [&text](const std::string& part) { text += (text.empty() ? "" : "; ") + part; };
  std::size_t sound = 0;
  for (const auto& [member, health] : census.voters) {
    if (member == result.listed_id) continue;
    const std::string name = "member " + to_text(member);
    switch (health.condition) {
      case Condition::silent: add(name + " does not respond, so start it if it is down"); break;
      case Condition::damaged: add(name + " is damaged too"); break;
      case Condition::repairing: add(name + " is repairing itself"); break;
      case Condition::sound: ++sound; break;
    }
  }
  for (const auto& [member, health] : census.successors) {
    if (member == result.listed_id) continue;
    const bool is_silent = health.condition == Condition::silent;
    add("member " + to_text(member) + (is_silent ? " does not respond, so start it if it is down" : " is not promoted yet"));
  }
  if (!has_leader) add("no sound member is the leader");
  else if (2 * sound > census.voters.size()) add("the sound voters lag or have different states, so check `lockstep status` for alarms");
  return text;
}

bool is_disputed(base::MemberId leader, const MemberStates& states, const std::set<base::MemberId>& voters) {
  return std::ranges::any_of(states, [&](const auto& other) {
    return voters.contains(other.first) && find_difference({{leader, states.at(leader)}, other}, 2, {}).has_value();
  });
}

}  // namespace

const etcdserverpb::Member* SurveyResult::find(base::MemberId member) const {
  const auto& all = members.members();
  const auto found = std::ranges::find_if(all, [member](const auto& one) { return one.id() == member.value(); });
  return found == all.end() ? nullptr : &*found;
}

SurveyResult judge_reports(const DamagedMember& self, const std::vector<RepairReport>& reports, std::size_t silent) {
  SurveyResult result;
  MemberStates states;
  for (const RepairReport& report : reports) {
    if (report.condition() != RepairReport::SOUND) continue;
    states[base::MemberId(report.state().member_id())] = hashes_of(report.state());
    for (const std::uint64_t member : report.removed()) result.removed.emplace(member);
  }
  const RepairReport* newest = find_newest_report(reports);
  if (newest != nullptr && !parse(result.members, newest->members())) newest = nullptr;
  result.listed_id = find_listed_id(self, result.members);
  if (newest != nullptr) {
    for (const std::uint64_t member : newest->successors()) result.successors.emplace(member);
  }

  if (newest != nullptr && !newest->is_leader()) newest = find_waiting_leader(self, reports);
  const bool has_leader = newest != nullptr;
  const Census census = take_census(self, result, reports, silent);
  result.refusal = refusal_for(census);
  if (result.refusal.empty()) result.refusal = refusal_if_joint(census, reports);
  result.obstacle = obstacle_for(census, result, has_leader);
  if (!has_leader) return result;
  if (!newest->has_feature_level()) {
    result.obstacle = "the cluster's feature level must rise first; see `lockstep upgrade status`";
    return result;
  }

  std::set<base::MemberId> voters;
  for (const auto& [member, health] : census.voters) voters.insert(member);
  const base::MemberId leader(newest->state().member_id());
  if (!has_alarm(reports, leader) && !is_disputed(leader, states, voters)) result.undisputed_leader = leader;
  std::set<base::MemberId> quorum = agreeing_majority(states, voters);
  if (!result.refusal.empty() || !quorum.contains(leader)) return result;
  result.leader = leader;
  result.quorum = std::move(quorum);
  return result;
}

void Confirmation::review(SurveyResult& result, base::Instant now) {
  if (result.leader != base::MemberId::none) {
    quorum_ = result.quorum;
  } else if (quorum_.contains(result.undisputed_leader)) {
    result.leader = result.undisputed_leader;
  }
  if (result.leader != base::MemberId::none) expires_at_ = now + kLifetime;
  if (now >= expires_at_) quorum_.clear();
  result.quorum = quorum_;
  if (holds()) result.refusal.clear();
  ASSERT(result.leader == base::MemberId::none || quorum_.contains(result.leader));
}

}  // namespace node
