// core/etcd/maintenance/hash_comparison.h: what the leader concludes from the hashes of keys that members answer with (behaviour reference §8.3).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/etcd/forwarding/peer_round.h"
#include "storage/mvcc/hash.h"

namespace etcd {

// What another member said of a revision.
struct PeerHash {
  base::MemberId member;
  std::int64_t revision = 0;          // that its store has reached
  std::int64_t compact_revision = 0;  // as answers say it
  std::uint32_t hash = 0;
};
// Of those who answered.
std::vector<PeerHash> read_hashes(const std::vector<PeerResponse>& answers);

// Whose keys are wrong, and why. An alarm goes to each of `members`; MemberId::none: nobody knows whose.
struct HashVerdict {
  std::vector<base::MemberId> members;
  std::string why;
};

// The periodic check. `before` is this member's hash, which the others were asked for as well, and `after` the one behind a read index, when the store
// had reached `revision`. One member is named at most.
HashVerdict judge_hashes(base::MemberId self, const mvcc::KvHash& before, const mvcc::KvHash& after, std::int64_t revision,
                         const std::vector<PeerHash>& others);

// The check of compactions: `own` is remembered of one. Who has hashed it behind another compaction than this member cannot be compared.
HashVerdict judge_compaction(base::MemberId self, const mvcc::KvHash& own, const std::vector<PeerHash>& others, std::size_t group_size);
// So many of the others could be.
std::size_t comparable_count(const mvcc::KvHash& own, const std::vector<PeerHash>& others);

}  // namespace etcd
