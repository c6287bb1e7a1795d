#include "core/etcd/restore/restore.h"
#include "storage/mvcc/store_options.h"

namespace etcd::inline lockstep_internal {

namespace {

node::BackupRows rows_of(const BackupFile& file, std::uint64_t revision_bump, RestoredRows& restored) {
  return [&file, revision_bump, &restored](node::RowConsumer& consumer) -> base::Status {
    const base::Result<RestoredRows> visited = visit_rows(file, revision_bump, consumer);
    if (!visited) return base::fail(visited.error());
    restored = *visited;
    return {};
  };
}

}  // namespace

base::Status check_restorable(const BackupFile& file) {
  RestoredRows ignored;
  const base::Result<node::RowTotals> totals = node::check_rows(rows_of(file, 0, ignored));
  return totals ? base::Status() : base::fail(totals.error());
}

base::Result<RestoredRows> restore_member(io::Disk& disk, io::Random& random, const BackupFile& file, const RestorePlan& plan,
                                          node::RestoreTimeouts& patience) {
  RestoredRows restored;
  const node::RestoreTarget target{plan.ids, mvcc::for_records(plan.store), plan.log};
  const base::Status done = node::restore_rows(disk, random, rows_of(file, plan.revision_bump, restored), target, patience);
  if (!done) return base::fail(done.error());
  return restored;
}

}  // namespace etcd
