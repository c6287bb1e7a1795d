// apps/lockstep/replay/member_facts.h: what a member's files say of it.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

namespace lockstep {

using FactsJson = nlohmann::ordered_json;

struct GroupFact {
  std::string id;
  std::vector<std::string> peer_urls;
  bool is_learner = false;
};

// What the log promises: others rely on it.
struct LogFacts {
  std::string failure;  // why the log cannot be read; then nothing below is known
  std::string cluster;  // ids as etcd writes them
  std::string member;
  std::uint64_t term = 0;
  std::string voted_for;    // in that term; empty: for nobody
  std::uint64_t first = 0;  // index of the oldest entry that is there; behind `last` without any
  std::uint64_t last = 0;
  std::uint64_t last_term = 0;
  std::uint64_t committed = 0;   // at least; nobody has told this member of more
  std::vector<GroupFact> group;  // in force: that of the newest change in the log
  std::string group_failure;     // why it cannot be read
  bool is_changing = false;      // from one group to another
};

// What the state machine holds once it has applied the log, as far as that is known to be committed.
struct StateFacts {
  std::string failure;  // why the store cannot be opened, or an entry not applied; then nothing below is known
  std::uint64_t applied = 0;
  std::int64_t revision = 0;
  std::int64_t compacted = 0;  // 0: never
  std::uint64_t keys = 0;
  std::uint64_t leases = 0;
  std::uint64_t users = 0;
  std::uint64_t roles = 0;
  bool is_auth_enabled = false;
  std::vector<std::string> alarms;  // `NOSPACE 8e9e05c52164694d`
  std::string cluster_version;      // empty: not decided
  std::uint64_t feature_level = 0;
  std::int64_t bytes = 0;  // of the database, as etcd counts
  std::int64_t bytes_in_use = 0;
  std::map<std::string, std::string> names;  // of members, by id, as they have published them
  std::vector<std::string> client_urls;      // of this member, likewise
  bool is_removed = false;                   // from the group, for ever
};

// It alone is all voters: whatever is in its log is committed.
bool is_alone(const LogFacts& log);

struct ReplayFacts {
  LogFacts log;
  StateFacts state;
};

FactsJson json_of(const LogFacts& facts);
FactsJson json_of(const StateFacts& facts);
// Requires: json_of() made it.
LogFacts log_facts_of(const FactsJson& json);
StateFacts state_facts_of(const FactsJson& json);

}  // namespace lockstep
