// core/etcd/import/conversion.h: makes a member's store and first log from etcd's data. In jobs only.
#pragma once

#include <cstdint>

#include "core/base/result.h"
#include "core/etcd/config.h"
#include "core/etcd/import/database_digest.h"
#include "core/etcd/import/etcd_directory.h"
#include "core/etcd/import/import_record.h"
#include "core/node/restore/restore.h"
#include "io/random.h"
#include "storage/wal/wal.h"

namespace etcd::inline lockstep_internal {

// Reads the whole database. `damaged` and `invalid` mean that it cannot be imported.
base::Result<DatabaseDigest> read_digest(io::Disk& disk, const EtcdDirectory& directory, node::RestoreTimeouts* timeouts);

// Fails with `no_space` unless the disks can hold these rows and a WAL.
base::Status check_import_space(const ImportDisks& disks, const node::RowTotals& totals, const ServerConfig& config);

struct ImportEstimate {
  std::uint64_t revision = 0;  // the revision of the database
  std::uint64_t command_count = 0;
  std::uint64_t bytes_needed = 0;
};
// Makes every check of convert_source(), and writes nothing.
base::Result<ImportEstimate> estimate_import(const ImportDisks& disks, io::Random& random, const EtcdDirectory& directory,
                                             const ServerConfig& config);

// Writes the database as a store, and returns the log that continues it with the entries that the database lacks. `term` is at least
// that of every etcd member, so that clients never see the term fall. Fails if the rows are no longer those of `digest`.
base::Result<wal::State> convert_source(io::Disk& disk, io::Random& random, const EtcdDirectory& directory, const DatabaseDigest& digest,
                                        const ServerConfig& config, base::Term term, node::RestoreTimeouts& timeouts);

// The empty log of any other member. Its configuration is joint, with the source as the only outgoing voter. So no member can be elected
// without the source's vote until it has received the source's log.
wal::State empty_log(const EtcdDirectory& directory, base::MemberId source);

}  // namespace etcd
