// Defines changes_of_migrations() (comparison.h).
//
// A migration that the cluster has not begun is only the plan of a build, which the next one may change.
#include <algorithm>
#include <optional>
#include <string>
#include <tuple>

#include "core/service/evolution/comparison.h"

namespace service::inline lockstep_internal {

namespace {

bool has_begun(const StoredSchema& stored, const StoredTable& table) { return table.is_migration() && table.since <= stored.version; }

// `after` is null if the build has nothing of that name.
std::optional<BreakingChange> change_of_begun(const StoredSchema& stored, const StoredTable& before, const StoredSchema& build,
                                              const StoredTable* after) {
  const bool has_ended = before.dropped_since <= stored.version;
  const std::string end = std::to_string(before.dropped_since);
  if (after == nullptr || after->kind == TableKind::unknown) {
    if (before.dropped_since <= build.oldest_version) return std::nullopt;
    return BreakingChange{"is missing, but the data has begun it",
                          has_ended ? "keep it, or add oldest_version(" + end + ")"
                                    : "keep it until it has ended, and oldest_version() has reached that version"};
  }
  const auto identity = [](const StoredTable& one) { return std::tie(one.kind, one.table, one.target, one.since); };
  if (identity(before) != identity(*after)) {
    return BreakingChange{"has begun in version " + std::to_string(before.since) + ", but this build declares something else by that name",
                          "keep it as it was, and give the new one another name and a new version"};
  }
  if (after->options.fallback_count < before.options.fallback_count)
    return BreakingChange{"lacks a function of or_else() that is in effect", "keep each of those until the migration can be deleted"};
  if (has_ended && after->dropped_since != before.dropped_since)
    return BreakingChange{"has ended in version " + end, "keep its until(), and the drops of its tables"};
  if (!has_ended && after->dropped_since <= stored.version) return BreakingChange{"ends without a new version", "end it in a later one"};
  return std::nullopt;
}

std::optional<BreakingChange> change_of_new(const StoredSchema& stored, const StoredSchema& build, const StoredTable& added) {
  if (added.since <= stored.version) {
    const std::string next = std::to_string(std::max(stored.version + 1, build.version));
    return BreakingChange{"would never run, because the data has reached version " + std::to_string(added.since) + " without it",
                          "declare it with lockstep::since(" + next + ")" +
                              (build.version > stored.version ? "" : ", and raise the service's version to " + next)};
  }
  // Earlier handlers may have used the table, and this build would fail them.
  const auto plans_to_fill_it = [&](const auto& other) { return other.second.target == added.target && !has_begun(stored, other.second); };
  if (added.kind == TableKind::rewrite || !stored.tables.contains(added.target) || std::ranges::any_of(stored.tables, plans_to_fill_it))
    return std::nullopt;
  return BreakingChange{"has the target \"" + added.target + "\", which earlier releases already had",
                        "give it a new table; to merge two tables, copy both into a third one"};
}

}  // namespace

std::vector<BreakingChange> changes_of_migrations(const StoredSchema& stored, const StoredSchema& build) {
  std::vector<BreakingChange> changes;
  const auto add = [&changes](const std::string& name, const std::optional<BreakingChange>& one) {
    if (one) changes.push_back({"the migration \"" + name + "\" " + one->change, one->remedy});
  };
  for (const auto& [name, before] : stored.tables) {
    if (has_begun(stored, before)) add(name, change_of_begun(stored, before, build, build.find(name)));
  }
  for (const auto& [name, after] : build.tables) {
    const StoredTable* const before = stored.find(name);
    if (after.is_migration() && (before == nullptr || !has_begun(stored, *before))) add(name, change_of_new(stored, build, after));
  }
  return changes;
}

}  // namespace service
