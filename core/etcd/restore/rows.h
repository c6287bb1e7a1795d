// core/etcd/restore/rows.h: converts an etcd backup to the rows of a store, in store order.
//
// The same file gives the same rows on every member. The members of the old cluster are dropped.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/etcd/restore/backup_file.h"
#include "core/etcd/restore/key_rows.h"
#include "core/node/level.h"

namespace etcd::inline lockstep_internal {

struct RestoredRows {
  std::int64_t revision = 1;   // the newest
  std::int64_t compacted = 0;  // 0: nothing was ever
  std::uint64_t key_row_count = 0;
  std::uint64_t user_count = 0;
  std::uint64_t missing_lease_count = 0;  // that keys hang on
};

// What a store needs besides, if the old cluster goes on with it.
struct ClusterRows {
  node::Level level = node::kFirstLevel;  // at least
  std::set<base::MemberId> removed = {};
};

// With `revision_bump` above 0 the revision is raised by that much and marked as compacted. A watcher that has seen a later revision
// of the old cluster then gets an error instead of waiting.
base::Result<RestoredRows> visit_rows(const BackupFile& file, std::uint64_t revision_bump, node::RowConsumer& taker,
                                      const ClusterRows& cluster = {});

}  // namespace etcd
