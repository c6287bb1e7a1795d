#include "sim/node/members/member_oracle.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/node/errors.h"
#include "core/node/group.h"
#include "sim/exemptions.h"

namespace sim::inline lockstep_internal {

bool is_same_group(const etcdserverpb::MemberListResponse& one, const etcdserverpb::MemberListResponse& other) {
  return MemberOracle::group_of(one) == MemberOracle::group_of(other);
}

MemberOracle::MemberOracle(const raft::Configuration& founded, Findings& findings) : findings_(findings), groups_{group_of(founded)} {}

void MemberOracle::on_committed(const base::Entry& entry) {
  if (entry.kind != base::EntryKind::configuration) return;
  const base::Result<raft::Configuration> configuration = raft::decode_configuration(entry.bytes());
  if (!configuration) return;  // another oracle reports this
  // A successor takes the place of the learner at its URLs in one step.
  Group before = groups_.back();
  const Group next = group_of(*configuration);
  for (const raft::Member& member : configuration->members) {
    if (!node::succession_of(member).is_successor || before.contains(member.id)) continue;
    std::erase_if(before, [&](const auto& one) { return one.second == next.at(member.id) && !next.contains(one.first); });
  }
  if (!is_single_change(before, next)) {
    findings_.safety(kName, "one committed change leads from " + to_text(groups_.back()) + " to " + to_text(next) +
                                ", which is more than any request asks for");
  }
  groups_.push_back(group_of(*configuration));
  if (promised_ && *promised_ != groups_.back()) {
    findings_.safety(kName, "a member list announced the configuration " + to_text(*promised_) +
                                ", but the next committed configuration is " + to_text(groups_.back()));
  }
  promised_.reset();
  for (const Refused& refused : std::exchange(refused_, {})) {
    if (!is_reason(refused, groups_.back())) accuse(refused);
  }
}

// A request adds, removes, promotes or moves one member.
bool MemberOracle::is_single_change(const Group& from, const Group& to) {
  int changes = 0;
  for (const auto& [id, listed] : to) {
    const auto before = from.find(id);
    if (before != from.end() && listed.is_learner && !before->second.is_learner) return false;
    changes +=
        before == from.end() ? 1 : int{listed.is_learner != before->second.is_learner} + int{listed.peer_urls != before->second.peer_urls};
  }
  return changes + std::count_if(from.begin(), from.end(), [&](const auto& one) { return !to.contains(one.first); }) <= 1;
}

void MemberOracle::at_end() {
  for (const Refused& refused : refused_) accuse(refused);
  if (promised_)
    findings_.safety(kName, "a member list announced the configuration " + to_text(*promised_) + ", which was never committed");
}

// Whether the list adds or changes exactly one member. A removal must never be announced before it is committed, because the operator
// may then wipe that member's disk.
bool MemberOracle::is_next(const Group& told) const {
  const Group& last = groups_.back();
  if (std::any_of(last.begin(), last.end(), [&](const auto& one) { return told.count(one.first) == 0; })) return false;
  const auto differing = [](const Group& from, const Group& to) {
    return std::count_if(from.begin(), from.end(), [&](const auto& one) {
      const auto found = to.find(one.first);
      return found == to.end() || found->second != one.second;
    });
  };
  return std::max(differing(last, told), differing(told, last)) == 1;
}

void MemberOracle::on_linearizable(const etcdserverpb::MemberListResponse& list, std::size_t asked_at) {
  on_list(list, asked_at, "a linearizable member list");
}

void MemberOracle::on_list(const etcdserverpb::MemberListResponse& list, std::size_t first, std::string_view what) {
  const Group told = group_of(list);
  if (std::find(groups_.begin() + static_cast<std::ptrdiff_t>(first), groups_.end(), told) != groups_.end()) return;
  if (promised_ ? told == *promised_ : is_next(told)) {
    findings_.exempt(Exemption::member_list_ahead);
    promised_ = told;
    return;
  }
  const bool was_once = std::find(groups_.begin(), groups_.end(), told) != groups_.end();
  findings_.safety(kName, std::string(what) + " reports the configuration " + to_text(told) +
                              (was_once ? ", which was outdated before the request; the configuration then was " + to_text(groups_[first])
                                        : ", which was never committed; the latest is " + to_text(groups_.back())));
}

bool MemberOracle::is_done(const node::MemberChange& change, const Group& group) {
  using node::ChangeKind;
  const auto found = group.find(change.id);
  if (found == group.end()) return change.kind == ChangeKind::remove;
  switch (change.kind) {
    case ChangeKind::add: return found->second == Listed{change.peer_urls, change.is_learner};
    case ChangeKind::update: return found->second.peer_urls == change.peer_urls;
    case ChangeKind::promote: return !found->second.is_learner;
    case ChangeKind::remove: return false;
  }
  ASSERT(false && "a change outside the enumeration");
  return false;
}

bool MemberOracle::is_only_learner_changed(const node::MemberChange& change, std::size_t asked_at) const {
  Group expected = groups_[asked_at];
  if (change.kind == node::ChangeKind::promote && expected.contains(change.id)) {
    expected.at(change.id).is_learner = false;
  } else if (change.kind == node::ChangeKind::add && change.is_learner) {
    // The leader chooses the ID.
    for (const auto& [id, listed] : groups_.back()) {
      if (listed == Listed{change.peer_urls, true}) expected.emplace(id, listed);
    }
  }
  const auto later = groups_.begin() + static_cast<std::ptrdiff_t>(asked_at) + 1;
  return expected != groups_[asked_at] && later != groups_.end() &&
         std::all_of(later, groups_.end(), [&](const Group& group) { return group == expected; });
}

void MemberOracle::on_changed(const node::MemberChange& change, const etcdserverpb::MemberListResponse& list, std::size_t asked_at) {
  const Group told = group_of(list);
  if (is_done(change, told)) return on_list(list, asked_at, "the response to a membership change");
  findings_.safety(kName,
                   "the response to a membership change reports success, but the change is missing from its member list " + to_text(told));
}

bool MemberOracle::is_reason(const Refused& refused, const Group& group) {
  using node::ErrorId;
  const node::MemberChange& change = refused.change;
  const auto found = group.find(change.id);
  if (refused.why == node::to_status(ErrorId::member_not_found)) return found == group.end();
  if (refused.why == node::to_status(ErrorId::member_not_learner)) return found != group.end() && !found->second.is_learner;
  if (!(refused.why == node::to_status(ErrorId::peer_url_exist))) return true;
  return std::any_of(group.begin(), group.end(),
                     [&](const auto& one) { return one.first != change.id && one.second.peer_urls == change.peer_urls; });
}

void MemberOracle::on_refused(const node::MemberChange& change, const rpc::Status& status, std::size_t asked_at) {
  Refused refused{change, status};
  const auto is_reason_of_this = [&](const Group& group) { return is_reason(refused, group); };
  if (std::any_of(groups_.begin() + static_cast<std::ptrdiff_t>(asked_at), groups_.end(), is_reason_of_this)) return;
  refused_.push_back(std::move(refused));
}

void MemberOracle::accuse(const Refused& refused) {
  findings_.safety(kName, "a membership change was rejected with `" + refused.why.message +
                              "`, but no configuration justifies that error; the latest is " + to_text(groups_.back()));
}

MemberOracle::Group MemberOracle::group_of(const etcdserverpb::MemberListResponse& list) {
  Group group;
  for (const etcdserverpb::Member& member : list.members()) {
    Listed& listed = group[base::MemberId(member.id())];
    listed.peer_urls.assign(member.peerurls().begin(), member.peerurls().end());
    listed.is_learner = member.islearner();
  }
  return group;
}

MemberOracle::Group MemberOracle::group_of(const raft::Configuration& configuration) {
  Group group;
  // A leaving member is listed until the joint configuration ends.
  for (const raft::Member& member : configuration.members) {
    Listed& listed = group[member.id];
    listed.is_learner = member.is_learner;
    if (const auto context = node::context_of(member)) {
      listed.peer_urls.assign(context->raft_attributes().peer_urls().begin(), context->raft_attributes().peer_urls().end());
    }
  }
  return group;
}

std::string MemberOracle::to_text(const Group& group) {
  std::string out;
  for (const auto& [id, listed] : group) {
    out += (out.empty() ? "{" : ", ") + base::to_text(id);
    for (const std::string& url : listed.peer_urls) out += " " + url;
    if (listed.is_learner) out += " learner";
  }
  return out + "}";
}

}  // namespace sim
