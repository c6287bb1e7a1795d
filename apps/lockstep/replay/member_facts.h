// apps/lockstep/replay/member_facts.h: the facts that a member's files contain, and their JSON form.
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

// The Raft state in the WAL, which other members rely on.
struct LogFacts {
  std::string failure;  // why the WAL cannot be read; if set, the other fields are unknown
  std::string cluster;  // ids are in hexadecimal, as in etcd
  std::string member;
  std::uint64_t term = 0;
  std::string voted_for;    // in that term; empty: no vote
  std::uint64_t first = 0;  // index of the oldest entry; greater than `last` if there is none
  std::uint64_t last = 0;
  std::uint64_t last_term = 0;
  std::uint64_t committed = 0;   // a lower bound: the highest commit index that this member knows
  std::vector<GroupFact> group;  // the current configuration: the newest one in the log
  std::string group_failure;     // why the configuration cannot be read
  bool is_changing = false;      // the configuration is joint
};

// The contents of the state machine after it has applied the entries that are known to be committed.
struct StateFacts {
  std::string failure;  // why opening the store or applying an entry failed; if set, the other fields are unknown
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
  std::int64_t bytes = 0;  // the size of the database, as etcd reports it
  std::int64_t bytes_in_use = 0;
  std::map<std::string, std::string> names;  // the published names of the members, by id
  std::vector<std::string> client_urls;      // the published URLs of this member
  bool is_removed = false;                   // permanently removed from the cluster
};

// Whether this member is the only voter, so that every entry in its log is committed.
bool is_alone(const LogFacts& log);

struct ReplayFacts {
  LogFacts log;
  StateFacts state;
};

FactsJson json_of(const LogFacts& facts);
FactsJson json_of(const StateFacts& facts);
// Requires: `json` comes from json_of().
LogFacts log_facts_of(const FactsJson& json);
StateFacts state_facts_of(const FactsJson& json);

}  // namespace lockstep
