#include "apps/lockstep/snapshot/pending_work.h"

#include <algorithm>
#include <optional>

#include "core/base/hash.h"
#include "core/service/state/deadlines.h"
#include "core/service/state/tables.h"

namespace lockstep {

base::Status PendingWork::take(const sqlite::RowView& row) {
  const std::optional<service::RowParts> parts = row.bucket == sqlite::Bucket::key ? service::decode_row(row.value) : std::nullopt;
  if (!parts) return next_.take(row);

  // Only the failed result of an outbox has a value there.
  if (parts->table == "$parked" && !parts->value.empty()) return next_.take(row);

  // The timers of sessions and indexes have no effect outside the cluster.
  const std::string table = service::scheduled_table(*parts);
  if (!table.empty() && !table.starts_with('$') && service::owner_named(table) != service::WorkOwner::hook)
    key_hashes_[table].push_back(base::hash64(parts->key));
  return next_.take(row);
}

std::string PendingWork::summary() {
  std::string counts;
  for (auto& [table, hashes] : key_hashes_) {
    std::sort(hashes.begin(), hashes.end());
    hashes.erase(std::unique(hashes.begin(), hashes.end()), hashes.end());
    counts += (counts.empty() ? "" : ", ") + std::to_string(hashes.size()) + " in " + table;
  }
  return "Pending timers and tasks: " + (counts.empty() ? "none" : counts) + ".";
}

}  // namespace lockstep
