// core/etcd/standby/source_member.h: interprets what a member of the source says about its hash, its peers and its release.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/cluster.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/base/time.h"
#include "io/network.h"

namespace etcd::inline lockstep_internal {

inline constexpr std::string_view kSourceMembersPath = "/etcdserverpb.Cluster/MemberList";
inline constexpr std::string_view kSourceHashPath = "/etcdserverpb.Maintenance/HashKV";
inline constexpr base::Duration kSourceConnectTimeout = std::chrono::seconds(2);
inline constexpr base::Duration kSourceHashTimeout = std::chrono::minutes(30);

// Two hashes can be compared only if both of their revisions are equal.
struct SourceHash {
  std::int64_t revision = 1;
  std::int64_t compacted = 1;  // no row has a revision below 2, so compactions below it make no difference
  std::uint32_t value = 0;
};
// `requested` is the revision in the request.
SourceHash source_hash_of(const etcdserverpb::HashKVResponse& response, std::int64_t requested);

// Separated by commas, as in standby::Report.
std::string client_urls_of(const etcdserverpb::MemberListResponse& list);
// Each address once. It omits unix sockets and invalid URLs.
std::vector<io::Address> addresses_of_urls(std::string_view urls);

// The bugs of an etcd release that the standby has to work around.
struct ReleaseBugs {
  // Up to 3.5.15, a compaction removes the deletions at its own revision, and a watch from that revision omits them (etcd #18089).
  bool drops_compacted_deletions = false;
  // In 3.5, the first NOSPACE alarm replaces the checks of a CORRUPT alarm, and disarming the last one removes all checks.
  bool nospace_replaces_corrupt = false;
};
ReleaseBugs release_bugs_of(const etcdserverpb::StatusResponse& status);

}  // namespace etcd
