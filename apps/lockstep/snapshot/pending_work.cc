#include "apps/lockstep/snapshot/pending_work.h"

#include <algorithm>
#include <optional>
#include <tuple>

#include "core/base/hash.h"
#include "core/service/state/tables.h"
#include "lockstep/encoding.h"

namespace lockstep {

namespace {

// Empty unless the row schedules a timer or a task (docs/formats/service.md).
std::string scheduled_table(const service::RowParts& row) {
  if (std::tuple<Time, std::string, std::string> key; row.table == "$deadlines" && detail::decode(row.key, key)) return std::get<1>(key);
  if (std::tuple<std::string, std::string, Time, std::string> key; row.table == "$parked" && detail::decode(row.key, key)) {
    return std::get<0>(key);
  }
  return {};
}

}  // namespace

base::Status PendingWork::take(const sqlite::RowView& row) {
  const std::optional<service::RowParts> parts = row.bucket == sqlite::Bucket::key ? service::decode_row(row.value) : std::nullopt;
  if (!parts) return next_.take(row);

  // The timers of sessions and indexes have no effect outside the cluster.
  const std::string table = scheduled_table(*parts);
  if (!table.empty() && !table.starts_with('$')) key_hashes_[table].push_back(base::hash64(parts->key));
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
