#include "storage/wal/salvage.h"

#include <algorithm>
#include <utility>

#include "storage/wal/replay.h"

namespace wal::inline lockstep_internal {
namespace {

// Returns false if the store is behind the anchor, or a later batch replaced the anchor's entry.
bool start_at_anchor(const base::LogStart& anchor, std::vector<ScannedBatch>& batches) {
  const base::LogIndex index = anchor.last_dropped.index;
  base::StoreMark store;
  for (ScannedBatch& batch : batches) {
    Contents& contents = batch.contents;
    store = contents.store_mark.value_or(store);
    const bool starts_earlier = contents.start && contents.start->last_dropped.index < index;
    if ((starts_earlier && contents.is_reset) || (!contents.entries.empty() && contents.entries.front().id.index <= index)) return false;
    if (starts_earlier) contents.start = anchor;
  }
  return store.applied >= index;
}

}  // namespace

base::Result<Judged> judge_without_history(std::string_view directory, const std::vector<FoundSegment>& found) {
  for (auto segment = found.rbegin(); segment != found.rend() && segment->scan; ++segment) {
    if (segment->scan->batches.empty()) continue;
    const std::optional<base::LogStart>& anchor = segment->scan->batches.front().contents.anchor;
    if (!anchor) continue;
    base::Result<Judged> judged = judge(directory, {std::prev(segment.base()), found.end()}, segment->number);
    if (judged && start_at_anchor(*anchor, judged->batches) && replay(judged->batches)) return judged;
  }
  return damaged(directory, "the damaged segments are still needed");
}

base::Result<Salvage> salvage_of(std::string_view directory, const std::vector<FoundSegment>& found) {
  Salvage saved;
  for (const FoundSegment& segment : found) {
    if (!segment.scan && segment.scan.error().code != base::Code::damaged) return base::fail(segment.scan.error());
    if (!segment.scan) continue;
    saved.identity = segment.scan->header.identity;
    for (const ScannedBatch& batch : segment.scan->batches) {
      if (batch.contents.start && saved.configuration.empty()) saved.configuration = batch.contents.start->configuration;
      if (batch.contents.anchor) saved.configuration = batch.contents.anchor->configuration;
      for (const base::Entry& entry : batch.contents.entries) {
        if (entry.kind == base::EntryKind::configuration) saved.configuration = entry.bytes();
      }
    }
  }
  const base::Result<Judged> judged = judge_without_history(directory, found);
  if (!judged) return saved;
  saved.first_kept = judged->headers.front().number;
  for (const FoundSegment& segment : found) {
    if (segment.number < saved.first_kept) saved.history.push_back(segment_path(directory, segment.number));
  }
  return saved;
}

}  // namespace wal
