// core/etcd/backup/records.h: converts a store's rows to the records of an etcd database, for all ten buckets in order (backup reference
// §4).
//
// Keys are read in store order, in batches of any size. They include compacted revisions that are not yet removed. etcd's files can hold
// those too, and mark it in the same way (small_buckets.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/etcd/backup/lease_order.h"
#include "core/etcd/backup/record_sink.h"
#include "core/etcd/backup/small_buckets.h"
#include "storage/mvcc/revision.h"
#include "storage/sqlite/backend.h"

namespace etcd::inline lockstep_internal {

// What was taken of a store, and what the rows do not say.
struct BackupMoment {
  base::EntryId applied;
  std::optional<mvcc::Revision> cleared;  // StateMachine::cleared()
};

enum class WithValues : bool { no, yes };  // applies to the bucket `key`

class BackupRecords {
 public:
  // `backend` is not looked at.
  BackupRecords(sqlite::Backend& backend, const BackupMoment& moment, std::size_t sorted_leases)
      : backend_(backend), moment_(moment), sorted_leases_(sorted_leases) {}

  // Starts again at the first record. Call this function and those below in a worker's job.
  void restart(WithValues with_values);
  // Gives `records_max` of them to the sink, or fewer when that is full. False: those were the last. `invalid`: the rows make no
  // sense here, or there is something that no file of etcd's can have.
  base::Result<bool> run(sqlite::Rows& rows, RecordSink& sink, std::uint64_t records_max);

  // Returns the version of etcd's storage format, which may be empty. Call run() first.
  const std::string& storage_version() const;
  // What it holds in memory.
  std::size_t bytes() const;

 private:
  struct Source;  // yields the records of one bucket
  static const Source kSources[];

  using Next = base::Result<bool> (BackupRecords::*)(sqlite::Rows& rows, RecordSink& sink);
  // The next record of the bucket; false: there are no more.
  base::Result<bool> next_small(sqlite::Rows& rows, RecordSink& sink);
  base::Result<bool> next_key(sqlite::Rows& rows, RecordSink& sink);
  base::Result<bool> next_lease(sqlite::Rows& rows, RecordSink& sink);

  sqlite::Backend& backend_;
  const BackupMoment moment_;
  const std::size_t sorted_leases_;    // in one pass
  std::optional<SmallBuckets> small_;  // from the first record on
  WithValues with_values_ = WithValues::no;
  std::size_t source_ = 0;       // an index into kSources
  bool has_begun_ = false;       // the sink knows the bucket
  std::size_t next_record_ = 0;  // the next record of a small bucket
  LeaseOrder leases_{sorted_leases_};
  std::string key_;  // the key of the last row in the bucket `key`
  std::string value_;
};

}  // namespace etcd
