#include "core/archive/target.h"

#include <algorithm>

#include "core/archive/times.h"
#include "core/node/tracing/request_steps.h"
#include "storage/sqlite/snapshot_format.h"

namespace archive::inline lockstep_internal {

namespace {

// An archive of 0.4.0 does not say how its history began, but its first base may show that.
bool began_empty(io::Disk& archive, const History& history) {
  if (history.source.began_empty() || history.bases.empty()) return history.source.began_empty();
  base::Result<FileReader> reader = FileReader::open(archive, history.bases.front().name);
  std::string piece;
  if (!reader || !reader->next(piece).value_or(false)) return false;

  sqlite::SnapshotParser parser;
  parser.feed(std::move(piece));
  while (const std::optional<sqlite::RowView> row = parser.next().value_or(std::nullopt)) {
    if (row->bucket == sqlite::Bucket::key) return false;
  }
  return parser.has_ended();
}

// Whether `later` is the same cluster at a later index. A cluster gets its lineage only after its first entries, or with an upgrade.
bool is_continued_by(const History& earlier, const History& later) {
  if (!is_same_cluster(earlier.source, later.source)) return false;
  if (earlier.source.lineage() == later.source.lineage()) return find_end(earlier) <= find_end(later);
  return earlier.source.lineage() == 0 && (later.bases.empty() || find_end(earlier) <= later.bases.front().name.index);
}

// Why the operator may mean another history than this one; empty if there is no reason.
std::string doubt_about(io::Disk& archive, const std::vector<History>& histories, const History& chosen) {
  const auto has_other_data = [&chosen](const History& other) {
    return &other < &chosen && !is_same_source(other.source, chosen.source) && !is_continued_by(other, chosen);
  };
  if (std::any_of(histories.begin(), histories.end(), has_other_data) && began_empty(archive, chosen)) {
    return "history " + chosen.name + " began empty, so the cluster may have lost its data before it";
  }
  return {};
}

// Returns why the operator may mean another history than the newest, when no time selects one. Returns an empty string if there is no
// doubt.
std::string doubt_about_newest(io::Disk& archive, const std::vector<History>& histories) {
  const History& newest = histories.back();
  for (auto other = histories.begin(); &*other != &newest; ++other) {
    const bool ends_its_archive = archive_of(other->number) != archive_of(std::next(other)->number);
    if (ends_its_archive && !is_continued_by(*other, newest)) return "the directory has several archives, and none continues the others";

    // An archiver of 0.4.0 does not record it, but the indexes may show it.
    const bool has_later_entries = !newest.bases.empty() && find_end(*other) > newest.bases.front().name.index;
    const bool went_back = newest.source.went_back() || (archive_of(newest.number) == 0 && has_later_entries);
    if (went_back && is_same_source(other->source, newest.source)) {
      return "the cluster has gone back to an earlier state, so history " + newest.name + " lacks writes that an earlier one has";
    }
  }
  return doubt_about(archive, histories, newest);
}

std::unexpected<base::Error> needs_history(const std::vector<History>& histories, std::string why) {
  why += "; choose with --history among:";
  for (const History& history : histories) why += "\n  " + history_text(history);
  return base::fail(base::Code::not_found, why);
}

base::Result<Point> find_point_in_time(io::Disk& archive, const std::vector<History>& histories, const Target& target) {
  std::span<const History> candidates = histories;
  if (target.history) {
    const base::Result<const History*> named = choose_history(archive, histories, target.history);
    if (!named) return base::fail(named.error());
    candidates = {*named, 1};
  }
  const base::Result<PointInTime> point = find_time(archive, candidates, *target.time);
  if (!point) return base::fail(point.error());
  ASSERT(point->complete_until <= *target.time);

  const std::string doubt = target.history ? "" : doubt_about(archive, histories, *point->history);
  if (!doubt.empty()) return needs_history(histories, doubt);
  return Point{point->history, point->index, 0, point->complete_until};
}

}  // namespace

std::string history_text(const History& history) {
  return history.name + " (" + source_text(history.source) + "; up to index " + to_text(find_end(history)) + " at " +
         node::wall_time_text(history.end_time()) + ")";
}

bool is_abandoned(const std::vector<History>& histories, const History& history) {
  ASSERT(&history >= &histories.front() && &history <= &histories.back());
  if (history.bases.empty() || &history == &histories.back()) return false;
  const History& next = *std::next(&history);
  return archive_of(next.number) == archive_of(history.number) && (next.source.went_back() || !is_continued_by(history, next));
}

base::Result<const History*> choose_history(io::Disk& archive, const std::vector<History>& histories, std::optional<std::uint64_t> named) {
  ASSERT(!histories.empty());
  if (named) {
    const auto is_named = [&named](const History& one) { return one.number == *named || one.name == std::to_string(*named); };
    const auto found = std::find_if(histories.begin(), histories.end(), is_named);
    if (found == histories.end()) return needs_history(histories, "the archive has no history " + std::to_string(*named));
    return &*found;
  }
  if (const std::string doubt = doubt_about_newest(archive, histories); !doubt.empty()) return needs_history(histories, doubt);
  return &histories.back();
}

base::Result<Point> find_point(io::Disk& archive, const std::vector<History>& histories, const Target& target) {
  ASSERT(target.index.has_value() + target.revision.has_value() + target.time.has_value() <= 1);
  if (target.time) return find_point_in_time(archive, histories, target);

  const base::Result<const History*> chosen = choose_history(archive, histories, target.history);
  if (!chosen) return base::fail(chosen.error());
  // Archives of 0.4.0 all have the same ID, so the files of a later one hide among those of an earlier one.
  const auto has_newer_files = [&chosen](const History& one) {
    const bool is_rival = archive_of(one.number) == 0 && !is_same_source(one.source, (*chosen)->source);
    return std::max(one.foreign_until, is_rival ? one.end_time() : base::WallTime()) > (*chosen)->end_time();
  };
  if (!target.history && std::any_of(histories.begin(), histories.end(), has_newer_files)) {
    return needs_history(
        histories,
        "the directory has newer files of another source. If `archive status` lists them as foreign, copy them to a directory of their own to restore them");
  }
  if (target.revision) return Point{*chosen, std::nullopt, *target.revision};
  return Point{*chosen, target.index.value_or(find_end(**chosen))};
}

base::Result<std::unique_ptr<Replay>> replay_to(ReplayHost& host, const Point& point, Warnings& warnings) {
  ASSERT(point.history != nullptr);
  base::Result<std::unique_ptr<Replay>> replay = point.index ? replay_to_index(host, *point.history, *point.index, warnings)
                                                             : replay_to_revision(host, *point.history, point.revision, warnings);
  if (!replay) return replay;
  ASSERT(point.index ? (*replay)->index() == *point.index : (*replay)->machine().revision() == point.revision);
  ASSERT((*replay)->machine().applied() == (*replay)->index());
  ASSERT(!(*replay)->has_diverged());
  return replay;
}

}  // namespace archive
