#include "core/archive/points.h"

#include <algorithm>
#include <utility>

#include "core/node/tracing/request_steps.h"

namespace archive::inline lockstep_internal {

namespace {

std::unexpected<base::Error> stopped_at(base::LogIndex last, base::Code code, const std::string& why) {
  return base::fail(code, why + "; the last point before it that can be restored is --index " + to_text(last));
}

// The errors of the temporary store, and an interruption, say nothing about the archive's points.
std::unexpected<base::Error> explained(const Replay& replay, const base::Error& error) {
  if (error.code != base::Code::damaged && error.code != base::Code::invalid) return base::fail(error);
  if (replay.has_diverged() && replay.doubt()) return base::fail(error);
  return stopped_at(replay.has_diverged() ? replay.verified() : replay.index(), error.code, error.detail);
}

std::unexpected<base::Error> unreachable(const Extent& extent) { return stopped_at(extent.last, base::Code::not_found, extent.reason); }

// Whether an earlier base that is not in doubt leads to `index`, with the same build.
bool has_trusted_substitute(const History& history, const File& doubted, base::LogIndex index) {
  return std::any_of(history.bases.begin(), history.bases.end(), [&](const File& other) {
    const bool is_trusted = other.name.index < doubted.name.index && !other.damage && !history.doubt_at(other.name.index);
    return is_trusted && other.header.software() == doubted.header.software() && history.extent_from(other.name.index).last >= index;
  });
}

// Opens the newest base up to `index` that is sound, and from which the log is whole up to `index`.
base::Result<std::unique_ptr<Replay>> open_base(ReplayHost& host, const History& history, base::LogIndex index, Warnings& warnings) {
  std::string unusable;
  for (auto base = history.bases.rbegin(); base != history.bases.rend(); ++base) {
    if (base->name.index > index) continue;
    if (history.doubt_at(base->name.index) && has_trusted_substitute(history, *base, index)) continue;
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
  std::string prefix = to_text(FileName{FileName::Kind::base, history.number, {}, {}});
  prefix.resize(prefix.rfind('-') + 1);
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

}  // namespace

std::string revision_text(std::int64_t revision) { return revision == 0 ? "" : " (revision " + std::to_string(revision) + ")"; }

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
      failure = unreachable(range.extent).error();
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
  for (const base::LogIndex point = replay.index(); replay.verified() < point || replay.doubt();) {
    // The entries that follow have made the members differ, so their result says nothing about the point.
    if (replay.lacks_trusted_hashes()) return false;
    base::Result<bool> has_stepped = replay.step();
    if (replay.has_diverged()) return explained(replay, has_stepped.error());
    if (!has_stepped.value_or(false)) return replay.verified() >= point && !replay.doubt();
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

std::optional<Range> rest_of(const History& history, const Range& range, base::LogIndex reached) {
  for (const File& base : history.bases) {
    const base::LogIndex index = base.name.index;
    if (!base.damage && index > range.base->name.index && index >= reached && index <= range.extent.last) return Range{&base, range.extent};
  }
  return std::nullopt;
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
  if (ranges.empty()) add("history " + history.name + " has no sound base, so none of its points can be restored");
  for (const Range& range : ranges) {
    if (range.extent.end == Extent::End::fault) add(unreachable(range.extent).error().detail);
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
