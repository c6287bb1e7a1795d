#include "core/archive/times.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "core/archive/points.h"
#include "core/node/tracing/request_steps.h"

namespace archive::inline lockstep_internal {

namespace {

// What the reports of one history say about one time.
struct TimeSearch {
  void add(const Batch& batch) {
    if (batch.is_disputed() && !trusts_archiver) {
      has_disputed = has_disputed || !after;
      return;
    }
    const AppliedState& applied = batch.applied();
    const bool is_news = applied.index() > before.index();
    latest = std::max(latest, {batch.received_at()});
    if (latest.nanoseconds - batch.received_at() > kTimeTolerance.count()) {
      has_gone_back = has_gone_back || (is_news && is_past() && batch.received_at() <= time.nanoseconds);
      return;
    }

    if (is_news && latest <= time) {
      before = applied;
      has_disputed = false;
    } else if (is_news && !after) {
      *after.emplace().mutable_applied() = applied;
      after->set_received_at(batch.received_at());
    }
    if (applied.index() <= before.index()) complete_until = std::max(complete_until, {batch.sent_at()});
  }
  bool is_past() const { return latest.nanoseconds - time.nanoseconds > kTimeTolerance.count(); }
  bool is_complete() const { return before.index() > 0 && time.nanoseconds - complete_until.nanoseconds <= kTimeTolerance.count(); }

  const History* history = nullptr;
  base::WallTime time;
  bool trusts_archiver = false;
  base::WallTime latest = {};          // the latest time in all reports so far
  AppliedState before = {};            // the latest state that had been reported by the time
  base::WallTime complete_until = {};  // until when no later entry was committed
  std::optional<Batch> after = {};     // the first report of a later state, without its entries
  bool has_gone_back = false;          // the archiver's clock, past the time
  bool has_disputed = false;           // a report between `before` and `after`
};

base::Status read_reports(io::Disk& archive, TimeSearch& search) {
  const std::vector<File>& logs = search.history->logs;
  const auto ends_early = [&](const File& file) {
    return search.time.nanoseconds - file.summary.last_time.nanoseconds > kTimeTolerance.count();
  };
  for (auto file = logs.begin(); file != logs.end(); ++file) {
    // Of the early files, only the last one has the nearest reports. Of the late ones, only those matter that show a jump of the clock.
    const bool is_early = ends_early(*file) && std::next(file) != logs.end() && ends_early(*std::next(file));
    const bool is_needless = search.after && search.is_past() ? file->summary.first_time > search.time : is_early;
    if (is_needless || !file->header.has_source()) continue;

    base::Result<FileReader> reader = open_listed(archive, file->name);
    if (!reader) return base::fail(reader.error());
    // Damage leaves less evidence, and the replay reports it if it matters.
    for (Batch batch; reader->next(batch).value_or(false);) search.add(batch);
  }
  return {};
}

std::unexpected<base::Error> ambiguous(base::WallTime time, const std::string& why) {
  return base::fail(base::Code::not_found, node::wall_time_text(time) + " is ambiguous" + why);
}

std::unexpected<base::Error> incomplete(const TimeSearch& search) {
  const base::LogIndex index(search.before.index());
  const std::string known = "--index " + to_text(index) + revision_text(search.before.revision());
  const std::string since = search.complete_until == base::WallTime() ? "" : " after " + node::wall_time_text(search.complete_until);
  const Extent extent = search.history->extent_from(index);
  if (!search.after || extent.last.value() < search.after->applied().index()) {
    return base::fail(base::Code::not_found, "the archive does not show what was committed" + since + ", because " + extent.reason +
                                                 "; the last point that is known to precede " + node::wall_time_text(search.time) + " is " +
                                                 known + " of history " + search.history->name);
  }
  const AppliedState& next = search.after->applied();
  return ambiguous(search.time, ": the entries after " + known + " up to --index " + std::to_string(next.index()) +
                                    revision_text(next.revision()) + " were committed" + since + " and by " +
                                    node::wall_time_text({search.after->received_at()}) +
                                    "; choose a point among them with `archive list`");
}

// Returns the search of the last history that has the time, or else of the last that has begun by then.
base::Result<TimeSearch> search_histories(io::Disk& archive, std::span<const History> histories, base::WallTime time,
                                          bool trusts_archiver) {
  std::vector<TimeSearch> searches;
  TimeSearch found{nullptr, time};
  for (const History& history : histories) {
    TimeSearch& search = searches.emplace_back(TimeSearch{&history, time, trusts_archiver});
    if (base::Status read = read_reports(archive, search); !read) return base::fail(read.error());
    if (search.is_complete() || (search.before.index() > 0 && !found.is_complete())) found = search;
  }

  for (const TimeSearch& other : searches) {
    const bool may_cover_time = found.history == nullptr || (!found.after && other.history > found.history);
    found.has_disputed = found.has_disputed || (may_cover_time && other.has_disputed);
    if (found.history == nullptr || other.history == found.history || !other.is_past()) continue;
    if (archive_of(other.history->number) == archive_of(found.history->number)) {
      found.has_gone_back = found.has_gone_back || other.history->number < found.history->number || other.before.index() > 0;
    } else if (other.before.index() > 0 && !is_same_source(other.history->source, found.history->source)) {
      return ambiguous(time, ", because the histories " + other.history->name + " and " + found.history->name +
                                 " both cover it; choose one with --history");
    }
  }
  return found;
}

}  // namespace

base::Result<PointInTime> find_time(io::Disk& archive, std::span<const History> histories, base::WallTime time) {
  const base::Result<TimeSearch> search = search_histories(archive, histories, time, false);
  if (!search) return base::fail(search.error());
  const std::string advice = "; find the point with `archive list`, and restore it with --index";
  if (search->has_gone_back) return ambiguous(time, ", because the archiver's clock went back past it" + advice);
  if (search->is_complete())
    return PointInTime{search->history, base::LogIndex(search->before.index()), std::min(time, search->complete_until)};

  if (search->has_disputed) {
    const base::Result<TimeSearch> trusting = search_histories(archive, histories, time, true);
    const bool has_candidate = trusting && trusting->is_complete() && !trusting->has_gone_back;
    const std::string why = ", because the clocks of the archiver and of a member differed by more than a second";
    if (!has_candidate) return ambiguous(time, why + advice);
    return ambiguous(time, why + "; if the archiver's was right, restore --history " + trusting->history->name + " --index " +
                               std::to_string(trusting->before.index()));
  }
  if (search->history != nullptr) return incomplete(*search);
  return base::fail(base::Code::not_found, "the archive has no readable log from before " + node::wall_time_text(time));
}

}  // namespace archive
