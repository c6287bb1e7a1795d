#include "core/etcd/import/etcd_members.h"

#include <algorithm>
#include <initializer_list>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "core/api/etcd_files.pb.h"
#include "core/base/crc32c.h"
#include "core/base/number.h"
#include "core/node/parse.h"

namespace etcd::inline lockstep_internal {

namespace {

using nlohmann::json;

constexpr std::uint32_t kRemoveMember = 1;
constexpr std::uint32_t kUpdateMember = 2;
constexpr std::uint32_t kLastChangeType = 3;

// Returns JSON's null if a step of the path is missing.
const json& json_at(const json& root, std::initializer_list<const char*> path) {
  static const json kNull;
  const json* at = &root;
  for (const char* const name : path) {
    const auto found = at->find(name);
    if (found == at->end()) return kNull;
    at = &*found;
  }
  return *at;
}

json parse_json(std::string_view text) { return json::parse(text, nullptr, false); }

std::optional<node::InitialMember> member_from(const json& attributes) {
  node::InitialMember member;
  member.is_learner = json_at(attributes, {"isLearner"}) == true;
  for (const json& url : json_at(attributes, {"peerURLs"})) {
    if (!url.is_string()) return std::nullopt;
    member.peer_urls.push_back(url.get<std::string>());
  }
  return member.peer_urls.empty() ? std::nullopt : std::optional(std::move(member));
}

// Returns none unless `text` begins with a hexadecimal ID.
base::MemberId member_id_from(const std::string& text) { return base::MemberId(base::leading_number<std::uint64_t>(text, 16).value_or(0)); }

bool has_other_member_at(const EtcdMembers& members, base::MemberId id, const node::InitialMember& member) {
  return std::ranges::any_of(members.current, [&](const auto& other) {
    const auto& urls = other.second.peer_urls;
    return other.first != id &&
           std::find_first_of(urls.begin(), urls.end(), member.peer_urls.begin(), member.peer_urls.end()) != urls.end();
  });
}

bool has_place_for_learner(const EtcdMembers& members, base::MemberId id, const LearnerRule& rule) {
  const auto learners = std::ranges::count_if(members.current, [](const auto& one) { return one.second.is_learner; });
  return static_cast<std::uint64_t>(learners) < rule.learners_max || rule.accepted.contains(id);
}

}  // namespace

base::Result<EtcdSnapshot> parse_etcd_snapshot(std::string_view file) {
  const auto corrupt = [] { return base::fail(base::Code::damaged, "it is not a valid Raft snapshot"); };
  lockstep::etcd_files::SnapshotFile outer;
  lockstep::etcd_files::Snapshot inner;
  if (!node::parse(outer, file) || !node::parse(inner, outer.data())) return corrupt();
  base::Crc32c crc;
  crc.add(outer.data());
  if (crc.value() != outer.crc()) return corrupt();

  EtcdSnapshot snapshot{{base::Term(inner.position().term()), base::LogIndex(inner.position().index())}, {}};
  const json store = parse_json(inner.v2_store());
  const json& cluster = json_at(store, {"Root", "Children", "0", "Children"});
  for (const auto& one : json_at(cluster, {"members", "Children"}).items()) {
    const json& text = json_at(one.value(), {"Children", "raftAttributes", "Value"});
    std::optional<node::InitialMember> member = text.is_string() ? member_from(parse_json(text.get<std::string>())) : std::nullopt;
    const base::MemberId id = member_id_from(one.key());
    if (!member || id == base::MemberId::none) return corrupt();
    snapshot.members.current[id] = std::move(*member);
  }
  for (const auto& one : json_at(cluster, {"removed_members", "Children"}).items()) {
    const base::MemberId id = member_id_from(one.key());
    if (id != base::MemberId::none && !snapshot.members.current.contains(id)) snapshot.members.removed.insert(id);
  }
  if (const json& keys = json_at(store, {"Root", "Children", "1", "Children"}); keys.is_object() && !keys.empty())
    snapshot.v2_key = "/" + keys.begin().key();
  return snapshot;
}

base::Status apply_member_change(std::string_view change, const LearnerRule& rule, EtcdMembers& members) {
  const auto corrupt = [] { return base::fail(base::Code::damaged, "it is not a valid member change"); };
  lockstep::etcd_files::ConfChange message;
  if (!node::parse(message, change) || message.type() > kLastChangeType) return corrupt();
  const base::MemberId id(message.member_id());
  if (id == base::MemberId::none || members.removed.contains(id)) return {};
  const auto known = members.current.find(id);
  const bool is_known = known != members.current.end();
  if (message.type() == kRemoveMember) {
    if (members.current.erase(id) > 0) members.removed.insert(id);
    return {};
  }
  const json context = parse_json(message.context());
  if (json_at(context, {"isPromote"}) == true) {
    if (is_known) known->second.is_learner = false;
    return {};
  }
  std::optional<node::InitialMember> member = member_from(context);
  if (!member) return corrupt();
  if (has_other_member_at(members, id, *member)) return {};
  if (message.type() == kUpdateMember) {
    if (is_known) known->second.peer_urls = std::move(member->peer_urls);
  } else if (!is_known && (!member->is_learner || has_place_for_learner(members, id, rule))) {
    members.current[id] = std::move(*member);
  }
  return {};
}

}  // namespace etcd
