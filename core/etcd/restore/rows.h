// core/etcd/restore/rows.h: a backup of etcd's as the rows of a store, in the order in which a store has them.
//
// The same file gives the same rows on every member. Who belonged to the old cluster is left out.
#pragma once

#include <cstdint>
#include <string>

#include "core/base/result.h"
#include "core/etcd/restore/backup_file.h"
#include "core/etcd/restore/key_rows.h"

namespace etcd {

struct RestoredRows {
  std::int64_t revision = 1;   // the newest
  std::int64_t compacted = 0;  // 0: nothing was ever
  std::uint64_t key_row_count = 0;
  std::uint64_t user_count = 0;
  std::uint64_t missing_lease_count = 0;  // that keys hang on
};

// `revision_bump` above 0: the store goes on so many revisions later, and is compacted there, so that whoever has seen a later state of the
// old cluster is told instead of waiting.
base::Result<RestoredRows> visit_rows(const BackupFile& file, std::uint64_t revision_bump, RowConsumer& taker);

}  // namespace etcd
