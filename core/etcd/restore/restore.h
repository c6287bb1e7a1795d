// core/etcd/restore/restore.h: creates a member's data directory from a backup (backup reference §7).
//
//   read the backup -> write the store -> write the WAL -> rename the WAL
//
// The rename commits the restore. Before it the directory holds a folder `unfinished-restore` and no WAL, which a member refuses to start
// on. An error leaves nothing behind. The store is written like a snapshot from a peer (storage/sqlite). The log starts after it in term 1,
// identically on every member that is restored from the same file for the same initial cluster.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/base/result.h"
#include "core/etcd/node.h"
#include "core/etcd/restore/backup_file.h"
#include "core/etcd/restore/rows.h"
#include "core/node/ids.h"
#include "io/disk.h"
#include "io/random.h"
#include "storage/sqlite/backend.h"
#include "storage/wal/wal.h"

namespace etcd {

inline constexpr std::string_view kUnfinishedRestore = "unfinished-restore";
// In there. Who wants the log elsewhere makes it a symbolic link before restore_member() is called.
inline constexpr std::string_view kUnfinishedLog = "unfinished-restore/wal";

struct RestorePlan {
  InitialIds ids;
  std::uint64_t revision_bump = 0;  // visit_rows()
  sqlite::BackendOptions store;
  wal::Options log;
};

// Asked now and then. It takes minutes where there are many gigabytes.
class RestoreTimeouts {
 public:
  virtual bool is_over() = 0;
  // So many rows of all have been written.
  virtual void on_rows(std::uint64_t /*written*/, std::uint64_t /*all*/) {}

 protected:
  ~RestoreTimeouts() = default;
};

// Fails for each backup whose content restore_member() refuses, and writes nothing.
base::Status check_restorable(const BackupFile& file);

// In a job, or where nothing else runs. `disk` is that of the new member, and empty. `no_space` before anything was written, where it can be
// known; `unavailable`: the timeout expired.
base::Result<RestoredRows> restore_member(io::Disk& disk, io::Random& random, const BackupFile& file, const RestorePlan& plan,
                                          RestoreTimeouts& patience);

}  // namespace etcd
