// core/etcd/import/etcd_members.h: etcd's membership, from its Raft snapshot and the member changes in its WAL (docs/etcd/files.md).
//
// The database's bucket `members` is not used for this. Up to etcd 3.5 it can list removed members, and promoted ones as learners.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/node/config.h"

namespace etcd::inline lockstep_internal {

struct EtcdMembers {
  std::map<base::MemberId, node::InitialMember> current;  // without names
  std::set<base::MemberId> removed;
};

struct EtcdSnapshot {
  base::EntryId last;
  EtcdMembers members;
  std::string v2_key = {};  // a key or directory of the v2 API; empty if there is none
};

// Parses a file `member/snap/*.snap`. Errors are `damaged`.
base::Result<EtcdSnapshot> parse_etcd_snapshot(std::string_view file);

// etcd rejects a learner above its --max-learners only when it applies the change, so the WAL does not show the outcome.
struct LearnerRule {
  std::uint64_t learners_max = 1;
  std::set<base::MemberId> accepted;  // members that etcd is known to have added
};

// Applies the data of an entry as etcd does: a change that etcd rejects has no effect.
base::Status apply_member_change(std::string_view change, const LearnerRule& rule, EtcdMembers& members);

}  // namespace etcd
