#include "apps/lockstep/replay/member_facts.h"

#include <algorithm>
#include <type_traits>

namespace lockstep {
namespace {

// Visits each field with its JSON name, for both writing and reading.
template <typename Facts, typename Visit>
void for_each_fact(Facts& facts, Visit&& visit)
  requires std::is_same_v<std::remove_const_t<Facts>, GroupFact>
{
  visit("id", facts.id);
  visit("peerURLs", facts.peer_urls);
  visit("isLearner", facts.is_learner);
}

template <typename Facts, typename Visit>
void for_each_fact(Facts& facts, Visit&& visit)
  requires std::is_same_v<std::remove_const_t<Facts>, LogFacts>
{
  visit("failure", facts.failure);
  visit("cluster", facts.cluster);
  visit("member", facts.member);
  visit("term", facts.term);
  visit("votedFor", facts.voted_for);
  visit("firstIndex", facts.first);
  visit("lastIndex", facts.last);
  visit("lastTerm", facts.last_term);
  visit("committed", facts.committed);
  visit("group", facts.group);
  visit("groupFailure", facts.group_failure);
  visit("isChanging", facts.is_changing);
}

template <typename Facts, typename Visit>
void for_each_fact(Facts& facts, Visit&& visit)
  requires std::is_same_v<std::remove_const_t<Facts>, StateFacts>
{
  visit("failure", facts.failure);
  visit("applied", facts.applied);
  visit("revision", facts.revision);
  visit("compacted", facts.compacted);
  visit("keys", facts.keys);
  visit("leases", facts.leases);
  visit("users", facts.users);
  visit("roles", facts.roles);
  visit("isAuthEnabled", facts.is_auth_enabled);
  visit("alarms", facts.alarms);
  visit("clusterVersion", facts.cluster_version);
  visit("featureLevel", facts.feature_level);
  visit("storeBytes", facts.bytes);
  visit("usedBytes", facts.bytes_in_use);
  visit("names", facts.names);
  visit("clientURLs", facts.client_urls);
  visit("isRemoved", facts.is_removed);
}

template <typename Facts>
FactsJson written(const Facts& facts) {
  FactsJson json = FactsJson::object();
  for_each_fact(facts, [&json](const char* name, const auto& value) { json[name] = value; });
  return json;
}

template <typename Facts>
Facts read_back(const FactsJson& json) {
  Facts facts;
  for_each_fact(facts, [&json](const char* name, auto& value) { json.at(name).get_to(value); });
  return facts;
}

// After a failure, the other fields are unknown.
template <typename Facts>
FactsJson written_if_known(const Facts& facts) {
  return facts.failure.empty() ? written(facts) : FactsJson{{"failure", facts.failure}};
}

template <typename Facts>
Facts read_back_if_known(const FactsJson& json) {
  if (json.at("failure") == "") return read_back<Facts>(json);
  Facts facts;
  facts.failure = json.at("failure");
  return facts;
}

}  // namespace

// nlohmann::json finds these by argument-dependent lookup, for vectors of GroupFact.
void to_json(FactsJson& json, const GroupFact& fact) { json = written(fact); }
void from_json(const FactsJson& json, GroupFact& fact) { fact = read_back<GroupFact>(json); }

bool is_alone(const LogFacts& log) {
  return std::count_if(log.group.begin(), log.group.end(), [&](const GroupFact& one) { return !one.is_learner || one.id == log.member; }) ==
             1 &&
         std::any_of(log.group.begin(), log.group.end(), [&](const GroupFact& one) { return !one.is_learner && one.id == log.member; });
}

FactsJson json_of(const LogFacts& facts) { return written_if_known(facts); }
FactsJson json_of(const StateFacts& facts) { return written_if_known(facts); }
LogFacts log_facts_of(const FactsJson& json) { return read_back_if_known<LogFacts>(json); }
StateFacts state_facts_of(const FactsJson& json) { return read_back_if_known<StateFacts>(json); }

}  // namespace lockstep
