// core/etcd/backup/small_buckets.h: all buckets of a backup except keys and leases, in etcd's encoding (backup reference §4).
//
// They are built in memory, where a member holds the same data anyway.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "storage/mvcc/revision.h"
#include "storage/sqlite/backend.h"

namespace etcd::inline lockstep_internal {

using OwnedRecords = std::vector<std::pair<std::string, std::string>>;  // by key, ascending

struct SmallBuckets {
  OwnedRecords alarm;
  OwnedRecords auth;
  OwnedRecords auth_roles;
  OwnedRecords auth_users;
  OwnedRecords cluster;
  OwnedRecords members;
  OwnedRecords members_removed;
  OwnedRecords meta;
  std::string storage_version;             // `3.7.0`; empty while the cluster has not decided on one
  std::int64_t last_revision = INT64_MAX;  // a standby has only staged the rows above it

  // Returns the memory that all records use.
  std::size_t bytes() const;
};

// Call it in a worker's job; it does not read `backend`. If `cleared` is set, the rows contain nothing that a compaction at that revision
// removes. It fails with `invalid` if the rows are inconsistent. The member relies on its state in memory, so it need not stop then.
base::Result<SmallBuckets> read_small_buckets(sqlite::Rows& rows, sqlite::Backend& backend, base::EntryId applied,
                                              std::optional<mvcc::Revision> cleared);

}  // namespace etcd
