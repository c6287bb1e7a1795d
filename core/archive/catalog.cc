#include "core/archive/catalog.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <tuple>
#include <utility>

namespace archive::inline lockstep_internal {

namespace {

using Kind = FileName::Kind;

bool is_about_content(const base::Error& error) { return error.code == base::Code::damaged || error.code == base::Code::invalid; }

base::Status read_summary(io::Disk& disk, File& file) {
  base::Result<FileReader> reader = open_listed(disk, file.name);
  if (!reader) return base::fail(reader.error());
  file.header = reader->header();
  if (file.name.kind != Kind::open_log) {
    const base::Result<Summary> summary = reader->read_trailer();
    if (summary) file.summary = *summary;
    if (summary || file.name.kind == Kind::base) return summary ? base::Status() : base::fail(summary.error());
  }
  for (Batch batch;; file.summary.add(batch)) {
    const base::Result<bool> has_batch = reader->next(batch);
    if (!has_batch) return base::fail(has_batch.error());
    if (!*has_batch) break;
  }
  if (reader->ignored_bytes() == 0) return {};
  return base::fail(base::Code::damaged, "the open file " + to_text(file.name) + " ends with " + std::to_string(reader->ignored_bytes()) +
                                             " bytes that are no complete record");
}

void reject_foreign_files(History& history) {
  std::map<std::string, std::size_t> counts;
  std::size_t highest = 0;
  for (const std::vector<File>* const files : {&history.bases, &history.logs}) {
    for (const File& file : *files) {
      if (!file.header.has_source() || ++counts[source_text(file.header.source())] <= highest) continue;
      ++highest;
      history.source = file.header.source();
    }
  }
  for (std::vector<File>* const files : {&history.bases, &history.logs}) {
    for (File& file : *files) {
      if (!file.header.has_source() || is_same_source(file.header.source(), history.source)) continue;
      file.damage = {base::Code::damaged, "the file " + to_text(file.name) + " is foreign: it belongs to " +
                                              source_text(file.header.source()) + ", and the others to " + source_text(history.source)};
      history.foreign_until = std::max({history.foreign_until, {file.header.created_at()}, file.summary.last_time});
      file.header.Clear();
      file.summary = {file.name.index.previous(), 0, 0, {}, {}};
    }
  }
}

// A copy of the archive may have kept an open file that was sealed later. Of files that overlap, the sound and longer one counts.
void drop_overlapping_logs(History& history) {
  std::vector<File>& logs = history.logs;
  std::stable_sort(logs.begin(), logs.end(), [](const File& one, const File& other) {
    return std::tuple(one.name.index, other.summary.last, one.name.kind) < std::tuple(other.name.index, one.summary.last, other.name.kind);
  });
  std::vector<File> kept;
  for (File& file : logs) {
    const bool is_covered = !kept.empty() && file.name.index <= kept.back().summary.last && file.summary.last <= kept.back().summary.last;
    if (!is_covered) kept.push_back(std::move(file));
    else if (file.damage && file.name.kind == Kind::log) history.warnings.push_back(file.damage->detail);
  }
  logs = std::move(kept);
}

// For a report in `log` that does not say where the members agreed. A member gives a base only while it reaches the leader, which compares it
// every few seconds. So this puts the last base before the report in doubt, and those of the minutes before it.
base::LogIndex assumed_agreement(const History& history, const File& log, base::LogIndex report) {
  constexpr base::Duration kUnnoticedTime = std::chrono::minutes(10);
  base::LogIndex first_doubted = report;
  for (auto base = history.bases.rbegin(); base != history.bases.rend(); ++base) {
    if (base->name.index >= report) continue;
    const bool is_recent = base->header.running_time() >= log.header.running_time() - kUnnoticedTime.count();
    if (first_doubted != report && !is_recent) break;
    first_doubted = base->name.index;
  }
  return first_doubted > base::LogIndex() ? first_doubted.previous() : first_doubted;
}

void collect_divergences(History& history) {
  for (const File& log : history.logs) {
    for (const lockstep::records::Divergence& one : log.header.divergences()) {
      const base::LogIndex report(one.reported_at());
      history.divergences[report] = one.agreed_index() != 0 ? base::LogIndex(one.agreed_index()) : assumed_agreement(history, log, report);
    }
  }
}

}  // namespace

base::Result<std::vector<FileName>> list_files(io::Disk& disk) {
  const base::Result<std::vector<std::string>> texts = disk.list("");
  if (!texts) return base::fail(texts.error());
  std::vector<FileName> names;
  for (const std::string& text : *texts) {
    if (const std::optional<FileName> name = parse_file_name(text)) names.push_back(*name);
  }
  std::sort(names.begin(), names.end());
  return names;
}

base::Result<FileReader> open_listed(io::Disk& disk, const FileName& name) {
  base::Result<FileReader> reader = FileReader::open(disk, name);
  if (reader || reader.error().code != base::Code::not_found || name.kind != Kind::open_log) return reader;
  const base::Result<std::vector<FileName>> names = list_files(disk);
  if (!names) return base::fail(names.error());
  for (const FileName& other : *names) {
    if (other.kind == Kind::log && other.history == name.history && other.index == name.index) return FileReader::open(disk, other);
  }
  return reader;
}

base::Result<File> read_file(io::Disk& disk, const FileName& name) {
  File file{name, {}, {}, std::nullopt};
  if (name.kind != Kind::base) file.summary.last = name.index.previous();
  const base::Status read = read_summary(disk, file);
  if (!read && !is_about_content(read.error())) return base::fail(read.error());
  if (!read) file.damage = read.error();
  return file;
}

base::Result<std::vector<History>> read_catalog(io::Disk& disk) {
  const base::Result<std::vector<FileName>> names = list_files(disk);
  if (!names) return base::fail(names.error());
  std::vector<History> histories;
  for (const FileName& name : *names) {
    base::Result<File> file = read_file(disk, name);
    if (!file && file.error().code == base::Code::not_found) continue;  // it has just expired
    if (!file) return base::fail(file.error());
    if (histories.empty() || histories.back().number != name.history) histories.emplace_back().number = name.history;
    (name.kind == Kind::base ? histories.back().bases : histories.back().logs).push_back(std::move(*file));
  }
  if (histories.empty())
    return base::fail(base::Code::not_found, "the directory has no file of an archive, such as base-001-00000000000042");
  const bool is_one_archive = archive_of(histories.front().number) == archive_of(histories.back().number);
  std::map<std::uint32_t, base::WallTime> ends;  // by archive
  for (History& history : histories) {
    reject_foreign_files(history);
    drop_overlapping_logs(history);
    collect_divergences(history);
    history.name = std::to_string(is_one_archive ? history.number % kHistoriesPerArchive : history.number);
    if (history.end_time() != base::WallTime()) ends[archive_of(history.number)] = history.end_time();
  }
  std::stable_sort(histories.begin(), histories.end(), [&ends](const History& one, const History& other) {
    return ends[archive_of(one.number)] < ends[archive_of(other.number)];
  });
  return histories;
}

// --- a history --------------------------------------------------------------------------------------

base::Status History::check_formats() const {
  for (const std::vector<File>* const files : {&bases, &logs}) {
    for (const File& file : *files) {
      if (file.damage && file.damage->code == base::Code::invalid) return base::fail(*file.damage);
    }
  }
  return {};
}

std::optional<base::LogIndex> History::doubt_at(base::LogIndex index) const {
  for (auto later = divergences.rbegin(); later != divergences.rend() && later->first > index; ++later) {
    if (index > later->second) return later->first;
  }
  return std::nullopt;
}

base::WallTime History::end_time() const {
  const auto log = std::find_if(logs.rbegin(), logs.rend(), [](const File& file) { return file.summary.last_time != base::WallTime(); });
  const auto base = std::find_if(bases.rbegin(), bases.rend(), [](const File& file) { return file.header.has_source(); });
  if (log != logs.rend() && (base == bases.rend() || base->name.index <= log->summary.last)) return log->summary.last_time;
  return {base != bases.rend() ? base->header.created_at() : 0};
}

const File* History::log_with(base::LogIndex entry) const {
  const auto after = std::partition_point(logs.begin(), logs.end(), [entry](const File& file) { return file.name.index <= entry; });
  if (after == logs.begin()) return nullptr;
  const File& file = *std::prev(after);
  return file.name.kind == Kind::open_log || entry <= file.name.last ? &file : nullptr;
}

Extent History::end_at(base::LogIndex last) const {
  const File* const unreadable = log_with(last.next());
  const auto later = std::find_if(logs.begin(), logs.end(), [last](const File& file) { return file.name.index > last.next(); });
  if (unreadable != nullptr && unreadable->damage) {
    // The newest file may end within the write that a crash has interrupted, or that the archiver is making now.
    const bool is_torn = unreadable->name.kind == Kind::open_log && unreadable->header.has_source() && later == logs.end();
    return {last, is_torn ? Extent::End::archive : Extent::End::fault, unreadable->damage->detail};
  }
  if (later == logs.end()) return {last, Extent::End::archive, "the archive has no later entry"};
  if (!later->header.has_source()) return {last, Extent::End::fault, later->damage->detail};
  const base::LogIndex previous(later->header.previous_index());
  if (previous <= last) {
    return {last, Extent::End::gap,
            "the archive has a gap: the members had dropped the entries " + to_text(last.next()) + " to " +
                to_text(later->name.index.previous()) + " before the archiver could read them"};
  }
  const std::string missing = to_text(FileName{Kind::log, number, last.next(), previous});
  return {last, Extent::End::fault, "the file " + missing + " is missing, or several files that have those entries are"};
}

Extent History::extent_from(base::LogIndex applied) const {
  for (;;) {
    const File* const file = log_with(applied.next());
    if (file == nullptr || file->summary.last <= applied) return end_at(applied);
    applied = file->summary.last;
  }
}

// --- reading the log --------------------------------------------------------------------------------

base::Result<bool> LogReader::open_next() {
  const File* const file = history_.log_with(last_.next());
  if (file == nullptr || file == file_ || !file->header.has_source()) return false;
  base::Result<FileReader> reader = open_listed(disk_, file->name);
  if (!reader) return base::fail(reader.error());
  file_ = file;
  reader_.emplace(std::move(*reader));
  last_ = file->name.index.previous();
  return true;
}

base::Result<bool> LogReader::next() {
  for (;;) {
    if (!reader_) {
      if (base::Result<bool> opened = open_next(); !opened || !*opened) return opened;
    }
    base::Result<bool> has_batch = reader_->next(batch_);
    if (!has_batch) return has_batch;
    if (*has_batch) break;
    reader_.reset();
  }
  first_ = last_.next();
  last_ = last_.plus(static_cast<std::uint64_t>(batch_.entries_size()));
  return true;
}

}  // namespace archive
