#include "storage/wal/archive.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "core/base/assert.h"
#include "storage/wal/scan.h"

namespace wal::inline lockstep_internal {

Archive::Archive(const io::World& world, const Options& options, base::LogIndex lost_through, Housekeeping& housekeeping)
    : observer_(world.observer),
      disk_(world.disk),
      options_(options),
      housekeeping_(housekeeping),
      bytes_max_(options.kept_bytes_max),
      lost_through_(lost_through) {}

void Archive::take(const std::vector<ClosedSegment>& segments) {
  std::vector<ClosedSegment> superfluous;
  std::vector<ClosedSegment> needed;
  for (const ClosedSegment& segment : segments) {
    if (!behind_ || segment.last <= *behind_) {
      superfluous.push_back(segment);
      lost_through_ = std::max(lost_through_, segment.last);
      continue;
    }
    ASSERT(kept_.empty() || kept_.back().last <= segment.last);
    needed.push_back(segment);
    kept_.push_back(segment);
    bytes_ += segment.bytes;
  }
  housekeeping_.retire(superfluous);
  housekeeping_.set_aside(needed);
  retire_unneeded_segments();
}

void Archive::keep_behind(std::optional<base::LogIndex> index) {
  behind_ = index;
  retire_unneeded_segments();
}

void Archive::lose_through(base::LogIndex index) {
  keep_behind(std::nullopt);
  lost_through_ = std::max(lost_through_, index);
}

void Archive::on_free_bytes() {
  bytes_max_ = std::min(options_.kept_bytes_max, bytes_ / 2 + housekeeping_.free_bytes() / 2);
  retire_unneeded_segments();
}

void Archive::retire_unneeded_segments() {
  std::vector<ClosedSegment> gone;
  while (!kept_.empty() && (!behind_ || kept_.front().last <= *behind_ || bytes_ > bytes_max_)) {
    bytes_ -= kept_.front().bytes;
    lost_through_ = std::max(lost_through_, kept_.front().last);
    gone.push_back(kept_.front());
    kept_.pop_front();
  }
  housekeeping_.retire(gone);
}

void Archive::read(base::LogIndex first, std::uint64_t bytes_max, const Segments& segments, EntryReader& reader) {
  ASSERT(!is_reading());
  const auto kept = std::find_if(kept_.begin(), kept_.end(), [first](const ClosedSegment& segment) { return segment.last >= first; });
  reading_.segment = kept != kept_.end() ? std::optional(*kept) : segments.holder_of(first);
  reading_.first = first;
  reading_.bytes_max = bytes_max;
  reading_.reader = &reader;
  housekeeping_.queue().submit(reading_);
}

base::Result<std::vector<base::Entry>> Archive::ReadJob::load() {
  std::vector<base::Entry> entries;
  if (!segment) return entries;
  const base::Result<bool> is_aside = owner.disk_.exists(path_of(owner.options_.directory, {FileKind::spare, segment->number}));
  if (!is_aside) return base::fail(is_aside.error());
  // The segment may be growing, so two reads could differ. After a misread the member only gets a snapshot instead.
  base::Result<SegmentScan> scan =
      scan_file(owner.disk_, owner.options_.directory, {*is_aside ? FileKind::spare : FileKind::segment, segment->number}, Reads::single);
  if (!scan) return base::fail(scan.error());
  for (ScannedBatch& batch : scan->batches) {
    if (batch.contents.is_reset) entries.clear();
    for (base::Entry& entry : batch.contents.entries) {
      while (!entries.empty() && entries.back().id.index >= entry.id.index) entries.pop_back();  // it was replaced
      if (entry.id.index >= first && entry.id.index <= segment->last) entries.push_back(std::move(entry));
    }
  }
  if (entries.empty() || entries.front().id.index != first) return std::vector<base::Entry>();
  std::uint64_t bytes = 0;
  const auto end = std::find_if(std::next(entries.begin()), entries.end(), [&](const base::Entry& entry) {
    bytes += entry.bytes().size();
    return bytes > bytes_max;
  });
  entries.erase(end, entries.end());
  return entries;
}

void Archive::ReadJob::finished() {
  if (!found) {
    owner.observer_.log(io::Level::warn, "failed to read the WAL for a lagging member; it will need a snapshot",
                        {{"error", std::string_view(found.error().detail)}});
    found = std::vector<base::Entry>();
  }
  std::exchange(reader, nullptr)->on_entries(std::exchange(*found, {}));
}

}  // namespace wal
