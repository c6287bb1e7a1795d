#include "core/etcd/maintenance/hash_comparison.h"

#include <algorithm>
#include <map>

#include "core/api/maintenance.pb.h"
#include "core/etcd/maintenance/hash_run.h"
#include "core/node/parse.h"

namespace etcd::inline lockstep_internal {

std::vector<PeerHash> read_hashes(const std::vector<node::PeerResponse>& answers) {
  std::vector<PeerHash> hashes;
  for (const node::PeerResponse& one : answers) {
    etcdserverpb::HashKVResponse response;
    // A different member may be listening at that address by now.
    if (!one.answer || !node::parse(response, *one.answer) || response.header().member_id() != one.member.value()) continue;
    hashes.push_back({one.member, response.header().revision(), response.compact_revision(), response.hash()});
  }
  return hashes;
}

HashVerdict judge_hashes(base::MemberId self, const mvcc::KvHash& before, const mvcc::KvHash& after, std::int64_t revision,
                         const std::vector<PeerHash>& others) {
  const std::int64_t compacted = compact_revision_of(before);
  if (before.revision == after.revision && compacted == compact_revision_of(after) && before.hash != after.hash) {
    return {{self}, "this member computed two different hashes at the same revision"};
  }
  for (const PeerHash& other : others) {
    if (other.revision > revision) return {{other.member}, "the member's revision is higher than the leader's"};
    if (other.compact_revision > compact_revision_of(after))
      return {{other.member}, "the member's compact revision is higher than the leader's"};
    if (other.compact_revision == compacted && other.hash != before.hash) {
      return {{other.member}, "the member's hash differs from the leader's at the same revision and compact revision"};
    }
  }
  return {};
}

namespace {

bool is_comparable(const mvcc::KvHash& own, const PeerHash& other) { return other.compact_revision == compact_revision_of(own); }

}  // namespace

std::size_t comparable_count(const mvcc::KvHash& own, const std::vector<PeerHash>& others) {
  return static_cast<std::size_t>(
      std::count_if(others.begin(), others.end(), [&](const PeerHash& other) { return is_comparable(own, other); }));
}

HashVerdict judge_compaction(base::MemberId self, const mvcc::KvHash& own, const std::vector<PeerHash>& others, std::size_t group_size) {
  std::map<std::uint32_t, std::vector<base::MemberId>> by_hash = {{own.hash, {self}}};
  for (const PeerHash& other : others) {
    if (is_comparable(own, other)) by_hash[other.hash].push_back(other.member);
  }
  if (by_hash.size() == 1) return {};
  HashVerdict verdict;
  bool has_majority = false;
  for (const auto& [hash, members] : by_hash) {
    for (const base::MemberId member : members)
      verdict.why += (verdict.why.empty() ? "" : ", ") + to_text(member) + ": " + std::to_string(hash);
    if (members.size() * 2 > group_size) has_majority = true;
    else verdict.members.insert(verdict.members.end(), members.begin(), members.end());
  }
  if (!has_majority) verdict.members = {base::MemberId::none};
  return verdict;
}

}  // namespace etcd
