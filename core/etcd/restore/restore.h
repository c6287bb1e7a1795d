// core/etcd/restore/restore.h: creates a member's data directory from an etcd backup (core/node/restore/restore.h).
#pragma once

#include <cstdint>

#include "core/base/result.h"
#include "core/etcd/restore/backup_file.h"
#include "core/etcd/restore/rows.h"
#include "core/node/ids.h"
#include "core/node/restore/restore.h"
#include "io/disk.h"
#include "io/random.h"
#include "storage/sqlite/backend.h"
#include "storage/wal/wal.h"

namespace etcd::inline lockstep_internal {

struct RestorePlan {
  node::InitialIds ids;
  std::uint64_t revision_bump = 0;  // visit_rows()
  sqlite::BackendOptions store;
  wal::Options log;
};

// Fails for each backup whose content restore_member() refuses, and writes nothing.
base::Status check_restorable(const BackupFile& file);

// See node::restore_rows().
base::Result<RestoredRows> restore_member(io::Disk& disk, io::Random& random, const BackupFile& file, const RestorePlan& plan,
                                          node::RestoreTimeouts& patience);

}  // namespace etcd
