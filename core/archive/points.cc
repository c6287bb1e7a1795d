#include "core/archive/points.h"

#include <algorithm>
#include <utility>

#include "core/node/tracing/request_steps.h"

namespace archive::inline lockstep_internal {

namespace {

tl::unexpected<base::Error> stopped_at(base::LogIndex last, base::Code code, const std::string& why) {
  return base::fail(code, why + "; the last point before it that can be restored is --index " + to_text(last));
}

// The errors of the temporary store, and an interruption, say nothing about the archive's points.
tl::unexpected<base::Error> explained(const Replay& replay, const base::Error& error) {
  if (error.code != base::Code::damaged && error.code != base::Code::invalid) return base::fail(error);
  return stopped_at(replay.has_diverged() ? replay.verified() : replay.index(), error.code, error.detail);
}

tl::unexpected<base::Error> unreachable(const Extent& extent) { return stopped_at(extent.last, base::Code::not_found, extent.reason); }

std::string revision_text(std::int64_t revision) { return revision == 0 ? "" : " (revision " + std::to_string(revision) + ")"; }

// Opens the newest base up to `index` that is sound, and from which the log is whole up to `index`.
base::Result<std::unique_ptr<Replay>> open_base(ReplayHost& host, const History& history, base::LogIndex index, Warnings& warnings) {
  std::string unusable;
  for (auto base = history.bases.rbegin(); base != history.bases.rend(); ++base) {
    if (base->name.index > index) continue;
    if (const Extent extent = history.extent_from(base->name.index); extent.last < index && !base->damage) {
      return stopped_at(extent.last, base::Code::not_found, unusable + extent.reason);
    }
    base::Result<std::unique_ptr<Replay>> replay = Replay::open(host, history, *base);
    if (replay || replay.error().code != base::Code::damaged) return replay;
    warnings.push_back(replay.error().detail);
    unusable += replay.error().detail + ", and ";
  }
  const auto is_later = [index](const File& base) { return base.name.index > index && !base.damage; };
  const auto later = std::find_if(history.bases.begin(), history.bases.end(), is_later);
  const std::string prefix = to_text(FileName{FileName::Kind::base, history.number, {}, {}}).substr(0, 9);
  return base::fail(
      base::Code::not_found,
      unusable + "no sound base (" + prefix + "*) precedes the point: it has expired, is missing, or was never finished; " +
          (later == history.bases.end() ? "no point of this history can be restored"
                                        : "the first point after it that can be restored is --index " + to_text(later->name.index)));
}

base::Status step_until(Replay& replay, const History& history, const std::function<bool()>& is_there) {
  while (!is_there()) {
    const base::Result<bool> has_stepped = replay.step();
    if (!has_stepped) return explained(replay, has_stepped.error());
    if (!*has_stepped) return unreachable(history.end_at(replay.index()));
  }
  return {};
}

// What the batches say about one time.
struct TimeSearch {
  void add(const Batch& batch) {
    const AppliedState& applied = batch.applied();
    if (batch.received_at() <= time.nanoseconds) {
      has_gone_back = has_gone_back || (after && after->received_at() > time.nanoseconds + kTimeTolerance.count());
      if (applied.index() > before.index()) before = applied;
    } else if (applied.index() > before.index() && !after) {
      *after.emplace().mutable_applied() = applied;
      after->set_received_at(batch.received_at());
    }
    if (applied.index() <= before.index()) complete_until = std::max(complete_until, {batch.sent_at()});
  }

  base::WallTime time;
  AppliedState before;            // the latest state that had been reported by then
  base::WallTime complete_until;  // until when no later entry was committed
  std::optional<Batch> after;     // the first report of a later state, without its entries
  bool has_gone_back = false;     // the archiver's clock
};

bool has_begun_by(base::WallTime time, const File& file) {
  return file.summary.first_time != base::WallTime() && file.summary.first_time <= time;
}

// Requires: a log file has begun by that time.
base::Status search_time(io::Disk& archive, const History& history, TimeSearch& search) {
  const std::vector<File>& logs = history.logs;
  const auto has_begun = std::bind_front(has_begun_by, search.time);
  const auto has_ended = [&](const File& file) { return file.summary.last_time <= search.time; };
  // With a steady clock these are the same file, or neighbours. The files next to them may have the nearest reports.
  const auto last = std::prev(std::find_if(logs.rbegin(), logs.rend(), has_begun).base());
  auto file = std::min(std::find_if_not(logs.begin(), logs.end(), has_ended), last);
  if (file != logs.begin()) --file;
  for (; file != logs.end() && file - last <= 1; ++file) {
    if (!file->header.has_source()) continue;
    base::Result<FileReader> reader = open_listed(archive, file->name);
    if (!reader) return base::fail(reader.error());
    // Damage leaves less evidence, and the replay reports it if it matters.
    for (Batch batch; reader->next(batch).value_or(false);) search.add(batch);
  }
  return {};
}

}  // namespace

base::Result<PointInTime> find_time(io::Disk& archive, const std::vector<History>& histories, base::WallTime time) {
  const auto has_begun = std::bind_front(has_begun_by, time);
  const auto history = std::find_if(histories.rbegin(), histories.rend(),
                                    [&](const History& one) { return std::any_of(one.logs.begin(), one.logs.end(), has_begun); });
  if (history == histories.rend())
    return base::fail(base::Code::not_found, "the archive has no readable log from before " + node::wall_time_text(time));
  TimeSearch search{time, {}, {}, {}, false};
  if (base::Status searched = search_time(archive, *history, search); !searched) return base::fail(searched.error());
  const base::LogIndex index(search.before.index());
  if (search.has_gone_back) {
    return base::fail(base::Code::not_found, node::wall_time_text(time) +
                                                 " is ambiguous, because the archiver's clock went back past it; "
                                                 "find the point with `archive list`, and restore it with --index");
  }
  if (time.nanoseconds - search.complete_until.nanoseconds <= kTimeTolerance.count()) {
    return PointInTime{&*history, index, std::min(time, search.complete_until)};
  }
  const std::string known = "--index " + to_text(index) + revision_text(search.before.revision());
  const std::string since = search.complete_until == base::WallTime() ? "" : " after " + node::wall_time_text(search.complete_until);
  const Extent extent = history->extent_from(index);
  if (!search.after || extent.last.value() < search.after->applied().index()) {
    return base::fail(base::Code::not_found, "the archive does not show what was committed" + since + ", because " + extent.reason +
                                                 "; the last point that is known to precede " + node::wall_time_text(time) + " is " +
                                                 known);
  }
  const AppliedState& next = search.after->applied();
  return base::fail(base::Code::not_found, node::wall_time_text(time) + " is ambiguous: the entries after " + known + " up to --index " +
                                               std::to_string(next.index()) + revision_text(next.revision()) + " were committed" + since +
                                               " and by " + node::wall_time_text({search.after->received_at()}) +
                                               "; choose a point among them with `archive list`");
}

base::LogIndex find_end(const History& history) {
  const base::LogIndex last = history.bases.empty() ? base::LogIndex() : history.bases.back().name.index;
  if (history.logs.empty()) return last;
  const File& newest = history.logs.back();
  const bool is_unreadable = newest.name.kind == FileName::Kind::open_log && !newest.header.has_source();
  return std::max({last, newest.summary.last, newest.name.last, is_unreadable ? newest.name.index : last});
}

base::Result<std::unique_ptr<Replay>> replay_to_index(ReplayHost& host, const History& history, base::LogIndex index, Warnings& warnings) {
  base::Result<std::unique_ptr<Replay>> replay = open_base(host, history, index, warnings);
  if (!replay) return replay;
  const base::Status reached = step_until(**replay, history, [&] { return (*replay)->index() == index; });
  if (!reached) return base::fail(reached.error());
  return replay;
}

// A file's summary gives only an upper limit of its revisions. So the point may lie beyond a gap, and the next range is tried then.
base::Result<std::unique_ptr<Replay>> replay_to_revision(ReplayHost& host, const History& history, std::int64_t revision,
                                                         Warnings& warnings) {
  base::LogIndex below;  // the revision is lower up to this entry
  for (const File& file : history.logs) {
    if (file.summary.revision >= revision) break;
    if (!file.damage) below = file.summary.last;
  }
  const std::vector<Range> ranges = ranges_of(history);
  if (ranges.empty()) return open_base(host, history, find_end(history), warnings);
  std::optional<base::Error> failure;
  for (const Range& range : ranges) {
    if (range.extent.last < below) {
      failure = unreachable(range.extent).value();
      continue;
    }
    base::Result<std::unique_ptr<Replay>> replay = open_base(host, history, std::max(below, range.base->name.index), warnings);
    if (!replay) return replay;
    node::Machine& machine = (*replay)->machine();
    if (machine.revision() > revision) {
      const std::string first = "--revision " + std::to_string(machine.revision());
      if (failure) return base::fail(failure->code, failure->detail + ", and the first one after it is " + first);
      return base::fail(base::Code::not_found, "no base precedes the revision; the first point that can be restored is " + first);
    }
    const base::Status reached = step_until(**replay, history, [&] { return machine.revision() >= revision; });
    if (reached && machine.revision() == revision) return replay;
    if (reached)
      return base::fail(base::Code::not_found, "the cluster never had that revision; it went on to " + std::to_string(machine.revision()));
    failure = {reached.error().code, reached.error().detail + ((*replay)->has_diverged() ? "" : revision_text(machine.revision()))};
    if (failure->code != base::Code::not_found) break;
  }
  return base::fail(*failure);
}

base::Result<bool> verify_point(Replay& replay) {
  for (const base::LogIndex point = replay.index(); replay.verified() < point;) {
    base::Result<bool> has_stepped = replay.step();
    if (replay.has_diverged()) return explained(replay, has_stepped.error());
    if (!has_stepped && has_stepped.error().code == base::Code::unavailable) return has_stepped;
    if (!has_stepped.value_or(false)) return replay.verified() >= point;
  }
  return true;
}

std::vector<Range> ranges_of(const History& history, base::LogIndex from) {
  std::vector<Range> ranges;
  for (const File& base : history.bases) {
    if (base.damage) continue;
    if (base.name.index <= from) ranges.clear();
    if (ranges.empty() || base.name.index > ranges.back().extent.last) ranges.push_back({&base, history.extent_from(base.name.index)});
  }
  return ranges;
}

std::vector<std::string> faults_of(const History& history) {
  std::vector<std::string> faults = history.warnings;
  const auto add = [&faults](const std::string& fault) {
    if (std::find(faults.begin(), faults.end(), fault) == faults.end()) faults.push_back(fault);
  };
  for (const File& base : history.bases) {
    if (base.damage) add(base.damage->detail);
  }
  for (const File& log : history.logs) {
    if (log.damage && log.name.kind == FileName::Kind::log) add(log.damage->detail);
  }
  const std::vector<Range> ranges = ranges_of(history);
  if (ranges.empty()) add("history " + std::to_string(history.number) + " has no sound base, so none of its points can be restored");
  for (const Range& range : ranges) {
    if (range.extent.end == Extent::End::fault) add(unreachable(range.extent).value().detail);
  }
  return faults;
}

base::Result<base::LogIndex> verify_range(ReplayHost& host, const History& history, const Range& range,
                                          const std::function<void(Replay&)>& on_point) {
  const base::Result<std::unique_ptr<Replay>> opened = Replay::open(host, history, *range.base);
  if (!opened) return base::fail(opened.error());
  Replay& replay = **opened;
  auto later = std::next(history.bases.begin(), range.base - history.bases.data() + 1);
  for (;;) {
    on_point(replay);
    if (later != history.bases.end() && later->name.index == replay.index()) {
      const base::Result<base::Hash128> state = later->damage ? replay.machine().state_hash() : check_base(host.archive(), *later);
      if (!state) return base::fail(state.error());
      if (*state != replay.machine().state_hash() && host.compares_hashes()) {
        return base::fail(base::Code::damaged, "the file " + to_text(later->name) + " has another state than the log before it gives");
      }
      ++later;
    }
    const base::Result<bool> has_stepped = replay.step();
    if (!has_stepped) return explained(replay, has_stepped.error());
    if (!*has_stepped) return replay.index();
  }
}

}  // namespace archive
