// storage/wal/recover.cc: opening a log at start, or creating it (docs/formats/wal.md, "Reading it back").
//
// Until the last rename the old log is whole, and the new one from then on: a crash at any step, and a second
// recovery that crashes too, find the same entries. Without room for a new segment the old one goes on.
#include <algorithm>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/mark.h"
#include "io/retrying_disk.h"
#include "storage/wal/create.h"
#include "storage/wal/judge.h"
#include "storage/wal/replay.h"
#include "storage/wal/salvage.h"
#include "storage/wal/segments.h"
#include "storage/wal/wal.h"

namespace wal::inline lockstep_internal {
namespace {

struct Listing {
  std::vector<SegmentNumber> segments;  // in order
  std::vector<FileName> junk;           // unfinished and spare files
  bool has_spare = false;
  bool is_log() const { return !segments.empty() || has_spare; }
};

// An absent directory is an empty one.
base::Result<Listing> list_log(io::Disk& disk, const std::string& directory) {
  Listing listing;
  const base::Result<bool> is_there = disk.exists(directory);
  if (!is_there) return base::fail(is_there.error());
  if (!*is_there) return listing;
  const base::Result<std::vector<std::string>> names = disk.list(directory);
  if (!names) return base::fail(names.error());
  for (const std::string& name : *names) {
    const std::optional<FileName> ours = parse_file_name(name);
    if (!ours) {
      return base::fail(base::Code::invalid, directory + "/" + name + ": not a WAL file; move it out of this directory");
    }
    if (ours->kind == FileKind::segment) {
      listing.segments.push_back(ours->number);
    } else {
      listing.junk.push_back(*ours);
      listing.has_spare = listing.has_spare || ours->kind == FileKind::spare;
    }
  }
  std::sort(listing.segments.begin(), listing.segments.end());
  return listing;
}

std::string parent_of(const std::string& directory) {
  const std::size_t slash = directory.rfind('/');
  return slash == std::string::npos ? std::string() : directory.substr(0, slash);
}

base::Status remove_all(io::Disk& disk, const std::string& directory, const std::vector<FileName>& names) {
  for (const FileName& name : names) {
    if (base::Status status = disk.remove(path_of(directory, name)); !status) return status;
  }
  return disk.sync_directory(directory);
}

// The segment that a start begins: its first batch and what that repeats.
struct Beginning {
  SegmentNumber segment;
  BatchNumber batch;
  SegmentNumber oldest;               // the segments needed besides begin here
  std::vector<base::Entry> entries;   // written again
  std::optional<base::LogStart> anchor = {};
};

base::Result<std::unique_ptr<Segments>> begin_with(io::Disk& disk, const Options& options, const SegmentHeader& header, BatchWriter& writer,
                                                   const Segments::Tail& tail, const Beginning& beginning) {
  const std::string_view bytes = writer.seal(header, {beginning.batch, beginning.batch, checksum_of(header)});
  base::Status made = make_segment(disk, options.directory, header, bytes, std::nullopt);
  if (!made) return base::fail(made.error());
  base::Result<OpenSegment> current = open_segment(disk, options.directory, header);
  if (!current) return base::fail(current.error());
  current->end = kFirstBatchOffset + bytes.size();
  current->chain = writer.checksum();
  auto segments = std::make_unique<Segments>(tail, std::move(*current), beginning.batch.next());
  segments->rewritten.bytes = bytes;
  if (!beginning.entries.empty()) {
    segments->note_entries(beginning.entries.back().id.index);
    segments->rewritten.first = beginning.entries.front().id;
    segments->rewritten.last = beginning.entries.back().id;
  }
  return segments;
}

// Where the log goes on: behind `beginning`, once that is durable.
base::Result<std::unique_ptr<Segments>> begin(io::Disk& disk, io::Random& random, const Options& options,
                                              const Identity& identity, const Segments::Tail& tail, const Beginning& beginning) {
  const auto write = [&](BatchWriter& writer) {
    writer.begin();
    writer.add(tail.hard_state);
    writer.add(tail.store_mark);
    writer.add(tail.start, beginning.oldest);
    if (beginning.anchor) writer.add_anchor(*beginning.anchor);
    for (const base::Entry& entry : beginning.entries) writer.add(entry);
  };
  BatchWriter writer;
  write(writer);
  const std::uint64_t usual = segment_bytes_for(options, writer.padded_bytes());
  const std::uint64_t least = least_segment_bytes_for(writer.padded_bytes());
  auto begun = begin_with(disk, options, new_header(random, identity, beginning.segment, usual), writer, tail, beginning);
  // A member that has promised nothing yet had better look for another disk.
  const bool is_first = beginning.segment == SegmentNumber(1);
  if (begun || begun.error().code != base::Code::no_space || least == usual || is_first) return begun;
  write(writer);
  return begin_with(disk, options, new_header(random, identity, beginning.segment, least), writer, tail, beginning);
}

base::Result<Recovered> create(io::Disk& disk, io::Random& random, const Options& options, const State& initial,
                               const std::vector<FileName>& junk) {
  if (initial.identity == Identity{}) {
    return base::fail(base::Code::invalid, options.directory + ": there is no WAL to read the member's identity from");
  }
  if (base::Status status = disk.create_directory(options.directory); !status) return base::fail(status.error());
  if (base::Status status = disk.sync_directory(parent_of(options.directory)); !status) return base::fail(status.error());
  if (base::Status status = remove_all(disk, options.directory, junk); !status) return base::fail(status.error());
  const Segments::Tail tail = {initial.start, initial.hard_state, initial.store_mark, initial.last()};
  base::Result<std::unique_ptr<Segments>> segments =
      begin(disk, random, options, initial.identity, tail, {SegmentNumber(1), BatchNumber(1), SegmentNumber(1), initial.entries});
  if (!segments) return base::fail(segments.error());
  Recovered recovered;
  recovered.state = initial;
  recovered.segments = std::move(*segments);
  recovered.was_created = true;
  if (!junk.empty()) recovered.marks.add(base::Mark::log_creation_repeated);
  return recovered;
}

struct Log {
  Judged judged;
  Replayed replayed;
  bool has_anchors = false;
};

std::vector<FoundSegment> scan_all(io::Disk& disk, const Options& options, const Listing& listing) {
  std::vector<FoundSegment> found;
  for (const SegmentNumber number : listing.segments) {
    found.push_back({number, scan_file(disk, options.directory, {FileKind::segment, number}, Reads::confirmed)});
  }
  return found;
}

enum class History : bool { kept, dropped };

base::Result<Log> read_log(io::Disk& disk, const Options& options, const Identity& expected, const Listing& listing, History history) {
  std::vector<FoundSegment> found = scan_all(disk, options, listing);
  base::Result<Judged> judged = history == History::kept ? judge(options.directory, std::move(found)) : judge_without_history(options.directory, found);
  if (!judged) return base::fail(judged.error());
  const bool has_anchors = std::any_of(judged->batches.begin(), judged->batches.end(), [](const ScannedBatch& one) { return one.contents.anchor.has_value(); });
  const Identity& identity = judged->last_header.identity;
  if (expected != Identity{} && expected != identity) {
    return base::fail(base::Code::invalid,
                      options.directory + ": this WAL belongs to member " + base::to_text(identity.member) + " of cluster " +
                          base::to_text(identity.cluster) + ", not to member " + base::to_text(expected.member) +
                          " of cluster " + base::to_text(expected.cluster));
  }
  base::Result<Replayed> replayed = replay(std::move(judged->batches));
  if (!replayed) return damaged(options.directory, replayed.error().detail);
  return Log{std::move(*judged), std::move(*replayed), has_anchors};
}

// Which batches are written again, and into which segment.
Beginning plan(const Log& log) {
  const Judged& judged = log.judged;
  const std::uint64_t used = judged.last_end - kFirstBatchOffset;
  const bool is_sparse = used <= (judged.last_header.bytes - kFirstBatchOffset) / 2;
  // Its only batch has to be replaced: no two segments begin with the same batch.
  const bool is_unproven = judged.proven <= judged.last_first_batch;
  Beginning out;
  if (is_sparse || is_unproven) {
    out.segment = judged.last_header.number;
    out.batch = judged.last_first_batch;
  } else {
    out.segment = judged.last_header.number.next();
    out.batch = judged.proven;
  }
  ASSERT(out.batch <= judged.proven);  // nothing unproven is left where it was
  const Replayed& replayed = log.replayed;
  for (std::size_t i = 0; i < replayed.entries.size(); ++i) {
    if (replayed.origins[i].batch >= out.batch) out.entries.push_back(replayed.entries[i]);
  }
  if (log.has_anchors) out.anchor = replayed.start;
  for (const base::Entry& entry : std::span(replayed.entries).first(out.anchor ? replayed.entries.size() - out.entries.size() : 0)) {
    out.anchor->last_dropped = entry.id;
    if (entry.kind == base::EntryKind::configuration) out.anchor->configuration = entry.bytes();
  }
  const bool all_written_again = out.entries.size() == replayed.entries.size();
  out.oldest = all_written_again ? out.segment : replayed.origins.front().segment;
  return out;
}

// Every batch stays where it is.
Beginning stay(const Log& log) {
  Beginning out;
  out.segment = log.judged.last_header.number;
  out.batch = log.judged.batches_end;
  out.oldest = log.judged.headers.front().number;  // no batch says that it is needed no more
  return out;
}

// What this segment holds of the entries that still count, as an observer is told it, but for its bytes.
Segments::Rewritten entries_in(const Replayed& replayed, SegmentNumber segment) {
  Segments::Rewritten out;
  for (std::size_t i = replayed.entries.size(); i > 0 && replayed.origins[i - 1].segment == segment; --i) out.first = replayed.entries[i - 1].id;
  if (out.first != base::EntryId()) out.last = replayed.entries.back().id;
  return out;
}

// The segments whose entries stay where they are.
void add_closed(const Log& log, const Beginning& beginning, Segments& segments) {
  const Replayed& replayed = log.replayed;
  std::size_t next = 0;  // both are in the order of the log, so each entry is looked at once
  for (const SegmentHeader& header : log.judged.headers) {
    ClosedSegment closed = {header.number, header.bytes, {}};
    const auto later = log.judged.first_batches.upper_bound(header.number);
    closed.batches_end = later == log.judged.first_batches.end() ? beginning.batch : later->second;
    for (; next < replayed.entries.size() && replayed.origins[next].segment <= header.number; ++next) {
      const Origin& origin = replayed.origins[next];
      if (origin.segment == header.number && origin.batch < beginning.batch) closed.last = replayed.entries[next].id.index;
    }
    if (header.number >= beginning.oldest && header.number < beginning.segment) segments.add_closed(closed);
  }
}

// For a disk without room for any new file. The last segment is written again where it stands, with the same bytes: a byte that does not
// change cannot be lost by that (docs/internals/fault-model.md, "Writing"), and those that only the page cache knew reach the disk. So does the name
// that a start may have given it and had no time to sync.
base::Result<std::unique_ptr<Segments>> go_on_in_place(io::Disk& disk, const Options& options, const Judged& judged, Segments::Tail tail,
                                                       Segments::Rewritten rewritten) {
  const std::string path = segment_path(options.directory, judged.last_header.number);
  {
    const base::Result<std::unique_ptr<io::PageFile>> file = disk.open_page_file(path, io::Open::existing);
    if (!file) return base::fail(file.error());
    std::string bytes(judged.last_end, '\0');
    const base::Result<std::size_t> count = read_segment(**file, path, 0, bytes, Reads::confirmed);
    if (!count) return base::fail(count.error());
    if (*count < bytes.size()) return damaged(path, *count, "the file became shorter while it was read");
    if (base::Status status = (*file)->write(0, base::as_bytes(bytes)); !status) return base::fail(status.error());
    if (base::Status status = (*file)->sync(); !status) return base::fail(status.error());
    // A start that did not live to tell of it may have moved its entries here.
    rewritten.bytes = bytes.substr(kFirstBatchOffset);
  }
  if (base::Status status = disk.sync_directory(options.directory); !status) return base::fail(status.error());
  base::Result<OpenSegment> current = open_segment(disk, options.directory, judged.last_header);
  if (!current) return base::fail(current.error());
  current->end = judged.last_end;
  current->chain = judged.last_chain;
  auto segments = std::make_unique<Segments>(std::move(tail), std::move(*current), judged.batches_end);
  segments->note_entries(rewritten.last.index);
  segments->rewritten = std::move(rewritten);
  return segments;
}

base::Result<Recovered> reopen(io::Disk& disk, io::Random& random, const Options& options, const State& initial,
                               const Listing& listing, History history = History::kept) {
  base::Result<Log> log = read_log(disk, options, initial.identity, listing, history);
  if (!log) return base::fail(log.error());
  const Identity identity = log->judged.last_header.identity;
  Beginning beginning = plan(*log);

  // Unused segments before the new one gets its name, perhaps theirs; those no longer needed only afterwards.
  std::vector<FileName> before = listing.junk;
  for (const SegmentNumber number : listing.segments) {
    if (number > log->judged.last_header.number) before.push_back({FileKind::segment, number});
  }
  if (base::Status status = disk.sync_directory(parent_of(options.directory)); !status) return base::fail(status.error());
  if (base::Status status = remove_all(disk, options.directory, before); !status) return base::fail(status.error());

  Replayed& replayed = log->replayed;
  const base::EntryId last = replayed.entries.empty() ? replayed.start.last_dropped : replayed.entries.back().id;
  const Segments::Tail tail = {replayed.start, replayed.hard_state, replayed.store_mark, last};
  base::Result<std::unique_ptr<Segments>> segments = begin(disk, random, options, identity, tail, beginning);
  if (!segments && segments.error().code == base::Code::no_space && history == History::kept) {
    static_cast<void>(disk.remove(path_of(options.directory, {FileKind::unfinished, beginning.segment})).has_value());
    beginning = stay(*log);
    segments = go_on_in_place(disk, options, log->judged, tail, entries_in(replayed, log->judged.last_header.number));
  }
  if (!segments) return base::fail(segments.error());
  add_closed(*log, beginning, **segments);
  (*segments)->note_configurations(replayed.entries);
  std::vector<FileName> after;
  for (const SegmentNumber number : listing.segments) {
    if (number < beginning.oldest) after.push_back({FileKind::segment, number});
  }
  if (base::Status status = remove_all(disk, options.directory, after); !status) return base::fail(status.error());

  Recovered recovered;
  recovered.segments = std::move(*segments);
  recovered.state = {identity, std::move(replayed.start), replayed.hard_state, replayed.store_mark,
                     std::move(replayed.entries)};
  const Judged& judged = log->judged;
  recovered.marks = judged.marks;
  if (judged.proven < judged.batches_end) recovered.marks.add(base::Mark::log_tail_unproven);
  if (beginning.segment == judged.last_header.number) recovered.marks.add(base::Mark::log_rewritten_in_place);
  if (listing.segments.back() > judged.last_header.number) recovered.marks.add(base::Mark::log_segment_unused);
  return recovered;
}

}  // namespace

Recovered::Recovered() = default;
Recovered::Recovered(Recovered&&) noexcept = default;
Recovered& Recovered::operator=(Recovered&&) noexcept = default;
Recovered::~Recovered() = default;

base::Result<Recovered> recover(io::Disk& disk_now, io::Random& random, const Options& options, const State& initial) {
  io::RetryingDisk disk(disk_now);
  base::Result<Listing> listing = list_log(disk, options.directory);
  if (!listing) return base::fail(listing.error());
  if (!listing->is_log()) return create(disk, random, options, initial, listing->junk);
  if (listing->segments.empty()) return damaged(options.directory, "all segments are missing");
  return reopen(disk, random, options, initial, *listing);
}

base::Status create(io::Disk& disk_now, io::Random& random, const Options& options, const State& state) {
  io::RetryingDisk disk(disk_now);
  const base::Result<Listing> listing = list_log(disk, options.directory);
  if (!listing) return base::fail(listing.error());
  if (listing->is_log()) return base::fail(base::Code::invalid, options.directory + ": there is a WAL already");
  const base::Result<Recovered> created = create(disk, random, options, state, listing->junk);
  return created ? base::Status() : base::fail(created.error());
}

base::Result<Salvage> salvage(io::Disk& disk_now, const Options& options) {
  io::RetryingDisk disk(disk_now);
  const base::Result<Listing> listing = list_log(disk, options.directory);
  if (!listing) return base::fail(listing.error());
  return salvage_of(options.directory, scan_all(disk, options, *listing));
}

base::Status drop_history(io::Disk& disk_now, io::Random& random, const Options& options) {
  io::RetryingDisk disk(disk_now);
  const base::Result<Listing> listing = list_log(disk, options.directory);
  if (!listing) return base::fail(listing.error());
  const base::Result<Recovered> reopened = reopen(disk, random, options, {}, *listing, History::dropped);
  return reopened ? base::Status() : base::fail(reopened.error());
}

base::Result<bool> exists(io::Disk& disk_now, const Options& options) {
  io::RetryingDisk disk(disk_now);
  const base::Result<Listing> listing = list_log(disk, options.directory);
  if (!listing) return base::fail(listing.error());
  return listing->is_log();
}

}  // namespace wal
