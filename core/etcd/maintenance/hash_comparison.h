// core/etcd/maintenance/hash_comparison.h: decides from the members' key hashes which members are corrupt (behaviour reference §8.3).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/node/forwarding/peer_round.h"
#include "storage/mvcc/hash.h"

namespace etcd::inline lockstep_internal {

// Another member's response to HashKV.
struct PeerHash {
  base::MemberId member;
  std::int64_t revision = 0;          // its current revision
  std::int64_t compact_revision = 0;  // as in responses: -1 if never compacted
  std::uint32_t hash = 0;
};
// Parses the responses, and skips members that did not respond.
std::vector<PeerHash> read_hashes(const std::vector<node::PeerResponse>& answers);

// The members to raise an alarm for, and the reason. MemberId::none means that the faulty member is unknown.
struct HashVerdict {
  std::vector<base::MemberId> members;
  std::string why;
};

// The periodic check. `before` is this member's hash at the revision that the others were asked for. `after` is its hash after a read
// index, when its store was at `revision`. Names at most one member.
HashVerdict judge_hashes(base::MemberId self, const mvcc::KvHash& before, const mvcc::KvHash& after, std::int64_t revision,
                         const std::vector<PeerHash>& others);

// The compaction check. `own` is the hash kept from a compaction. A member whose previous compaction differs cannot be compared.
HashVerdict judge_compaction(base::MemberId self, const mvcc::KvHash& own, const std::vector<PeerHash>& others, std::size_t group_size);
// How many of the other members can be compared.
std::size_t comparable_count(const mvcc::KvHash& own, const std::vector<PeerHash>& others);

}  // namespace etcd
