// core/etcd/import/database_digest.h: compares the databases of etcd's members, which stopped at different points of one log.
//
// bbolt has no checksums, and etcd has had bugs that lost writes on one member, so no single database is trusted. Two databases are
// compared as far as both reach:
//
// - The keys, from the later compaction up to the lower revision.
// - The revisions. The log between the two applied indices limits how far they can be apart, which shows writes lost at the very end.
// - The leases, users and roles, if both logs are equal and neither member has yet to apply a change of them.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "core/api/etcd_files.pb.h"
#include "core/base/result.h"
#include "core/etcd/import/etcd_directory.h"
#include "core/node/restore/restore.h"

namespace etcd::inline lockstep_internal {

using DatabaseReport = lockstep::etcd_files::DatabaseReport;
using ImportReport = lockstep::etcd_files::ImportReport;

// Enough about a database to answer for any revision without reading it again: 24 bytes for each revision since its compaction.
class DatabaseDigest {
 public:
  // Reads and checks all `rows` of the database of `directory`, which is compacted at `compacted`. In jobs only.
  static base::Result<DatabaseDigest> read(const node::BackupRows& rows, std::int64_t compacted, const EtcdDirectory& directory,
                                           node::RestoreTimeouts* timeouts);

  // Returns the totals of exactly the rows that were hashed. A conversion that checks them copies nothing that has changed since the
  // comparison.
  const node::RowTotals& totals() const { return totals_; }
  std::uint64_t revision() const { return key_hashes_.back().revision; }

  // The report has the hashes and ranges that a comparison with each of `others` needs.
  DatabaseReport report(std::span<const DatabaseReport* const> others) const;

 private:
  class RowHasher;
  struct KeyHashes {
    std::uint64_t revision = 0;
    std::uint64_t live = 0;
    std::uint64_t history = 0;
  };
  // How many revisions the entries after the applied one add, up to and including `index`.
  struct Growth {
    std::uint64_t index = 0;
    std::uint64_t least = 0;
    std::uint64_t most = 0;
  };

  void read_log(const EtcdDirectory& directory, bool may_reject_puts);
  void add_key_hashes(std::uint64_t at, DatabaseReport& report) const;
  void add_revision_range(std::uint64_t index, DatabaseReport& report) const;

  node::RowTotals totals_;
  std::uint64_t compacted_ = 0;
  std::vector<KeyHashes> key_hashes_;  // ascending; the first one is not after the compaction
  std::vector<Growth> growth_;         // ascending, from the applied entry to the last one that is known to be committed
  std::optional<std::uint64_t> leases_hash_ = 0;
  std::optional<std::uint64_t> auth_hash_ = 0;
};

struct DatabaseComparison {
  bool is_complete = true;      // false: one report lacks the values for the other's position, which its next one will have
  std::string_view difference;  // such as "keys"; empty if none was found
};

// The order of the arguments does not matter. Requires: both have a readable database.
DatabaseComparison compare_databases(const ImportReport& one, const ImportReport& other);

}  // namespace etcd
