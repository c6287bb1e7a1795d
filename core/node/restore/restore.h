// core/node/restore/restore.h: creates a member's data directory from the rows of a backup (backup reference §7).
//
//   read the backup -> write the store -> write the WAL -> rename the WAL
//
// The rename commits the restore. Before it the directory holds a folder `unfinished-restore` and no WAL, which a member refuses to start
// on. An error leaves nothing behind. The store is written like a snapshot from a peer (storage/sqlite). The log starts after it in term 1,
// identically on every member that is restored from the same file for the same initial cluster.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "core/base/hash.h"
#include "core/base/result.h"
#include "core/node/ids.h"
#include "core/node/restore/row_consumer.h"
#include "io/disk.h"
#include "io/random.h"
#include "storage/sqlite/backend.h"
#include "storage/wal/wal.h"

namespace node::inline lockstep_internal {

inline constexpr std::string_view kUnfinishedRestore = "unfinished-restore";
// To store the WAL elsewhere, make this a symbolic link before calling restore_rows().
inline constexpr std::string_view kUnfinishedLog = "unfinished-restore/wal";

// The member that a restore creates.
struct RestoreTarget {
  InitialIds ids;
  sqlite::BackendOptions store;  // as for write_store()
  wal::Options log;
};

// A restore polls this, because many gigabytes take minutes.
class RestoreTimeouts {
 public:
  virtual bool is_over() = 0;
  // Reports the progress.
  virtual void on_rows(std::uint64_t /*written*/, std::uint64_t /*all*/) {}

 protected:
  ~RestoreTimeouts() = default;
};

// Passes all rows of a backup to the consumer, in store order. A restore calls it twice.
using BackupRows = std::function<base::Status(RowConsumer&)>;

struct RowTotals {
  base::Hash128 hash;
  std::uint64_t count = 0;
  std::uint64_t bytes = 0;  // the total size of the values
};

// Fails for each backup whose content restore_rows() rejects, and writes nothing.
base::Result<RowTotals> check_rows(const BackupRows& rows, RestoreTimeouts* timeouts = nullptr);

// The disk space that a member needs for these rows.
std::uint64_t bytes_needed(const RowTotals& totals, const sqlite::BackendOptions& store, const wal::Options& log);
// Fails with `no_space` if the disk has less.
base::Status check_free_bytes(io::Disk& disk, std::uint64_t needed);

// Writes a durable store of generation kRestoredGeneration, whose last applied entry is `last`. An error may leave a part of it.
// `options` must describe the rows as those of the member do, or its start would not find their keys.
inline constexpr base::StoreGeneration kRestoredGeneration{1};
base::Status write_store(io::Disk& disk, io::Random& random, const BackupRows& rows, const RowTotals& totals,
                         const sqlite::BackendOptions& options, base::EntryId last, RestoreTimeouts& timeouts);

// Call it in a job, or where nothing else runs. `disk` is the new member's, and is empty. `no_space` is reported before anything is
// written, if possible; `unavailable` means that `timeouts` ended the restore.
base::Status restore_rows(io::Disk& disk, io::Random& random, const BackupRows& rows, const RestoreTarget& target,
                          RestoreTimeouts& timeouts);

}  // namespace node
