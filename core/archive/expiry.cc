#include "core/archive/expiry.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <set>
#include <utility>

#include "core/archive/target.h"

namespace archive::inline lockstep_internal {

namespace {

std::int64_t running_time_of(const File& file) {
  return file.header.running_time() != 0 ? file.header.running_time() : file.header.created_at();
}

bool is_older_than_retention(const File& base, const Inventory& directory) {
  const base::Duration age(directory.now.running - running_time_of(base));
  const base::Duration wall_age(directory.now.wall.nanoseconds - base.header.created_at());
  return age >= directory.retention && std::chrono::abs(wall_age) >= directory.retention;
}

// Returns the running time of the history's newest file. A file of 0.4.0 has only its date, which may lie in the future.
std::int64_t running_end_of(const History& history, std::int64_t now) {
  std::int64_t end = 0;
  for (const std::vector<File>* const files : {&history.bases, &history.logs}) {
    for (const File& file : *files) {
      if (running_time_of(file) <= now) end = std::max(end, running_time_of(file));
    }
  }
  return end;
}

// Returns the newest base that is older than the retention, or null. Every point within the retention follows it.
//
// A file that was copied from another archive must not make ours expire. So a base replaces earlier histories only if it is of their
// cluster, and was taken after their end.
const File* oldest_needed_base(const Inventory& directory) {
  if (directory.retention == base::Duration()) return nullptr;
  const File* newest = nullptr;
  const History* first = nullptr;
  std::int64_t earlier_end = 0;
  for (const History& history : directory.histories) {
    if (archive_of(history.number) != archive_of(directory.current.number)) continue;
    if (!history.check_formats()) return nullptr;
    if (first == nullptr || first->source.application().empty()) first = &history;

    for (const File& base : history.bases) {
      if (base.damage || history.doubt_at(base.name.index)) continue;
      if (!is_same_cluster(history.source, first->source)) return newest;
      if (is_older_than_retention(base, directory) && running_time_of(base) >= earlier_end) newest = &base;
    }
    earlier_end = std::max(earlier_end, running_end_of(history, directory.now.running));
  }
  return newest;
}

// Whether no point from `kept` on needs `names[position]`, which belongs to the same history.
bool precedes(const std::vector<FileName>& names, std::size_t position, const FileName& kept) {
  const FileName& name = names[position];
  switch (name.kind) {
    case FileName::Kind::base: return name.index < kept.index;
    case FileName::Kind::log: return name.last <= kept.index;
    case FileName::Kind::open_log: break;
  }
  // An open file that a later one follows was left before a gap. It has only the times of a quiet period.
  const bool has_successor = position + 1 < names.size() && names[position + 1].history == kept.history;
  return has_successor && names[position + 1].index <= kept.index.next();
}

}  // namespace

std::optional<Expiry> find_expired(const Inventory& directory, const std::vector<FileName>& names) {
  const File* const oldest = oldest_needed_base(directory);
  if (oldest == nullptr) return std::nullopt;
  Expiry expiry{oldest->name, {}};

  std::set<std::uint32_t> replaced;  // the numbers of whole histories
  for (const History& history : directory.histories) {
    const bool is_earlier = history.number < expiry.kept.history && archive_of(history.number) == archive_of(expiry.kept.history);
    if (is_earlier && !is_abandoned(directory.histories, history)) replaced.insert(history.number);
  }
  for (std::size_t position = 0; position < names.size(); ++position) {
    const std::uint32_t history = names[position].history;
    const bool has_expired = history == expiry.kept.history ? precedes(names, position, expiry.kept) : replaced.contains(history);
    if (has_expired) expiry.expired.push_back(names[position]);
  }
  if (expiry.expired.empty()) return std::nullopt;
  return expiry;
}

std::optional<Expiry> find_expired_in_copy(const Inventory& directory, const std::vector<FileName>& names, std::vector<FileName> copied) {
  const File* const oldest = oldest_needed_base(directory);
  std::sort(copied.begin(), copied.end());
  if (oldest == nullptr || !std::binary_search(copied.begin(), copied.end(), oldest->name)) return std::nullopt;
  Expiry expiry{oldest->name, {}};

  for (std::size_t position = 0; position < copied.size(); ++position) {
    const FileName& name = copied[position];
    // The upload would bring back a file that the directory still has.
    if (name.history != expiry.kept.history || std::binary_search(names.begin(), names.end(), name)) continue;
    if (precedes(copied, position, expiry.kept)) expiry.expired.push_back(name);
  }
  if (expiry.expired.empty()) return std::nullopt;
  return expiry;
}

}  // namespace archive
