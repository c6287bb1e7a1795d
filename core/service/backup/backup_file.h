// core/service/backup/backup_file.h: reads and verifies the backup of any service (core/service/backup/backup.h), without the service's code.
//
// It reads the file as a stream, and holds one piece and one row in memory. Whatever the file contains, the result is rows or an error.
#pragma once

#include <cstdint>
#include <string>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/base/source.h"
#include "core/node/level.h"
#include "core/node/restore/restore.h"
#include "io/world.h"

namespace service::inline lockstep_internal {

// Whether the file begins like a service's backup, even one that was cut short or converted as text. BackupFile::open() explains those.
bool looks_like_backup(base::Source& source);
// Returns BackupSummary::may_be_corrupt, from the file's first bytes alone.
bool is_marked_corrupt(base::Source& source);

struct BackupSummary {
  std::string service;  // its full name: letters, digits, `_` and `.`
  std::uint64_t version = 0;
  std::uint64_t row_count = 0;  // the store's rows, including sessions, timers and superseded rows that are not yet deleted
  std::uint64_t file_bytes = 0;
  base::LogIndex applied = {};  // the last log entry whose changes it has
  node::Level level = {};       // the feature level at which a restore begins
  bool may_be_corrupt = false;  // an operator has insisted on it during the CORRUPT alarm
};

class BackupFile {
 public:
  // Reads the whole file. `damaged`: it is truncated or corrupt. `invalid`: this release cannot restore it. `source` outlives the result.
  // With `skips_checksum` the file may lack its SHA-256 or have a wrong one; the rows must still match their own hash.
  static base::Result<BackupFile> open(base::Source& source, bool skips_checksum = false);

  const BackupSummary& summary() const { return summary_; }
  // Reads the rows again. It repeats the checks of the rows, in case the file has changed.
  base::Status visit(node::RowConsumer& consumer) const;
  // As visit(), but gives the rows of a restored member, for restore_member(). That has the backup's feature level, and holds its
  // timers, tasks and outboxes (Header::is_held).
  base::Status visit_restored(node::RowConsumer& consumer) const;

 private:
  BackupFile(base::Source& source, std::uint64_t snapshot_bytes) : source_(&source), snapshot_bytes_(snapshot_bytes) {}
  base::Result<BackupSummary> read_rows(node::RowConsumer* consumer) const;

  base::Source* source_;
  std::uint64_t snapshot_bytes_;
  BackupSummary summary_;
};

// As node::restore_rows(), for the rows of a service.
base::Status restore_member(const io::World& world, const node::BackupRows& rows, node::RestoreTarget target,
                            node::RestoreTimeouts& timeouts);

}  // namespace service
